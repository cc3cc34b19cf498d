package org.flotilladb.server.cli.dump.syntax;

/** A line of a dump that cannot be read, translated or loaded. */
public final class DumpException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long line;

    public DumpException(long line, String message) {
        super(message);
        this.line = line;
    }

    static DumpException cutOff(long line, String evidence) {
        return new DumpException(line, "the dump is cut off: " + evidence + "; create or copy the dump again");
    }

    /** The number of the line, from 1. */
    public long line() {
        return line;
    }
}
