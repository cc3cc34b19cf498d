package org.flotilladb.engine.backup;

/** Observes a backup or a restore on the thread that has started it. An exception of the listener ends the work. */
@FunctionalInterface
public interface BackupListener {

    /**
     * Called many times a second.
     *
     * @param totalKeys an estimate, which {@code doneKeys} may exceed; 0 if it is unknown
     * @param doneBytes the size of these keys and their values, without compression
     */
    void progress(String phase, long doneKeys, long totalKeys, long doneBytes);

    /** Receives a message for the user, for example the reason why a backup is not incremental. */
    default void note(String message) {}
}
