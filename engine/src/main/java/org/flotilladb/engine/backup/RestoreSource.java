package org.flotilladb.engine.backup;

/**
 * What a URL or a server says about the backups of a database that it starts.
 *
 * @param location a place, or the file of a backup
 * @param isRequired whether an unused place is an error
 * @param coversCluster whether the databases without a source of their own have a folder in this place. Only for the database main
 */
public record RestoreSource(String location, Mode mode, boolean isRequired, boolean coversCluster) {
    public RestoreSource(String location, Mode mode, boolean isRequired) {
        this(location, mode, isRequired, false);
    }

    public enum Mode {
        /** BACKUPS: the database is that of the place, and keeps its backups there. */
        HOME,
        /** RESTORE_FROM: the database succeeds its original if it can, and is a copy otherwise. */
        EITHER,
        /** COPY: the database never writes to the place. */
        COPY
    }
}
