package org.flotilladb.tools.history;

/** The input is not a valid history. The message says why and where. */
public final class HistoryFormatException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public HistoryFormatException(String message) {
        super(message);
    }
}
