package org.flotilladb.engine.internal.pushdown;

/** A query, a program or a row is outside the limits of the push-down. This is common, so there is no stack trace. */
final class UnsupportedProgramException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    UnsupportedProgramException(String what) {
        super(what);
    }

    static void require(boolean condition, String whatOtherwise) {
        if (!condition) {
            throw new UnsupportedProgramException(whatOtherwise);
        }
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
