package org.flotilladb.server.cli.transfer.types;

import org.flotilladb.server.cli.transfer.format.SourceRow;

/** A value does not fit its column. It has no stack trace, because a file may cause very many. */
public final class InvalidValueException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    InvalidValueException(String value, String problem) {
        super(SourceRow.shown(value) + " " + problem, null, false, false);
    }
}
