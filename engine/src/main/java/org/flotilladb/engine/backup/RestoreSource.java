package org.flotilladb.engine.backup;

/**
 * What a URL or a server says about the backups of a database that it starts.
 *
 * @param location a place, or the file of a backup
 * @param isRequired whether an unused place is an error
 */
public record RestoreSource(String location, Mode mode, boolean isRequired) {

    public enum Mode {
        /** BACKUPS: the database is that of the place, and keeps its backups there. */
        HOME,
        /** RESTORE_FROM: the database succeeds its original if it can, and is a copy otherwise. */
        EITHER,
        /** COPY: the database never writes to the place. */
        COPY
    }
}
