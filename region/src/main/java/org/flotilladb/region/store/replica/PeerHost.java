package org.flotilladb.region.store.replica;

import java.util.List;
import org.flotilladb.proto.Region;

/** Receives the events of Region peers that concern their Store. Called by the loop alone. */
public interface PeerHost {
    /** Whether this Store has a peer of the Region, possibly a quarantined one. */
    boolean hasRegion(long regionId);

    /**
     * Whether the split that is being applied creates this Region's peer on this Store. It does not if the peer was
     * already removed or replaced.
     */
    boolean isCreatedBySplit(Region created);

    /** Creates the peers of new Regions after a split, when its effects are visible. */
    void split(long regionId, List<Region> created, boolean wasLeader);

    /** Closes a removed peer when the tombstone is visible. */
    void removed(long regionId);

    /** Reports a Region to the Placement Driver: its leader has started to serve, or its record has changed. */
    void report(long regionId);

    /** Registers a peer whose commands wait for a lease. See {@link RegionPeer#resume}. */
    void awaitsLease(long regionId);

    /** Registers a peer that has written rows without a log entry. See {@link PendingProposals#answerFinished}. */
    void wroteWithoutLog(long regionId);

    /** Commands have run outside a request, a tick or a round, and may have proposed entries. */
    void executed(long regionId);

    /** Whether the replicas of another Store get no leases at present, because they would delay commits. */
    boolean withholdsLeases(long storeId);

    /** Whether a peer whose election timeout has passed may campaign now. If not, it waits for its turn. */
    boolean mayCampaign(long regionId);

    /** A client needs the Region, so its election must not wait for others. The caller includes the peer in the round. */
    void demanded(long regionId);
}
