package org.flotilladb.region.runtime;

/** How old the rows of a session may be if a replica cannot prove that it has the newest ones. Used by the session's thread. */
public interface StaleReads {
    /** Everything that was committed at least this long ago must be visible. 0 allows no old rows. */
    long maxAgeNs();

    /** A moment on the monotonic clock: everything that was committed in the Region before it must be visible, too. */
    long floorNs(long regionId);

    /** Records that the session reads the newest versions of a Region now. */
    void readsNewest(long regionId);
}
