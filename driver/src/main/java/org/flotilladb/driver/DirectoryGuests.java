package org.flotilladb.driver;

/** The other processes that use a directory which this one has opened with AUTO_SERVER. Any thread calls it, and no method blocks. */
public interface DirectoryGuests {
    /** False while this process opens or closes the database. */
    boolean areWelcome();

    /** Keeps the database open for one connection of a guest, until the result is run. */
    Runnable enter();
}
