package org.flotilladb.console;

/** Ends a request with an HTTP status and a message for the user. */
final class RefusedRequest extends RuntimeException {
    private static final long serialVersionUID = 1;

    final int status;

    RefusedRequest(int status, String message) {
        super(message, null, false, false);
        this.status = status;
    }
}
