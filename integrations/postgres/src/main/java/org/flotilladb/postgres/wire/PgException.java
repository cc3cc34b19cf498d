package org.flotilladb.postgres.wire;

import java.sql.SQLException;
import org.flotilladb.engine.postgres.ScalarText;

/** An error of the port itself, which already has PostgreSQL's SQLState. */
public final class PgException extends SQLException {
    private static final long serialVersionUID = 1;

    /** Drivers recognize this text, and then prepare the statement again. */
    public static final String STALE_PLAN = "cached plan must not change result type";

    private final boolean isFatal;

    public PgException(String state, String message) {
        this(state, message, false);
    }

    private PgException(String state, String message, boolean isFatal) {
        super(message, state);
        this.isFatal = isFatal;
    }

    /** An error that ends the connection. */
    public static PgException fatal(String state, String message) {
        return new PgException(state, message, true);
    }

    public static PgException unsupported(String what, String alternative) {
        return new PgException("0A000", what + " is not supported: " + alternative);
    }

    /** Shortens a text of the client for a message. */
    public static String quote(String text) {
        return ScalarText.quote(text);
    }

    public boolean isFatal() {
        return isFatal;
    }
}
