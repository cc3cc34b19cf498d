package org.flotilladb.raft.tracker;

/**
 * Keeps programs compiling that name the type of {@code PeerStatus.state()} as {@code Progress.State}. This class
 * inherits {@link ReplicationProgress.State}, so both names denote one enum. It has no instances.
 */
public final class Progress extends ReplicationProgress {
    private Progress() {
        super(0, false, 0, 0, false, null);
    }
}
