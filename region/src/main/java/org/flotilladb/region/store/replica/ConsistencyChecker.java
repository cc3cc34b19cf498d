package org.flotilladb.region.store.replica;

import java.util.TreeSet;
import java.util.function.Consumer;
import org.flotilladb.proto.ChangePeersRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.StorageException;

/** Compares the replicas of Regions and quarantines damaged ones, as their peers use it. Called by the loop alone. */
public interface ConsistencyChecker {
    /** Compares the replicas of a Region that this Store leads, and answers with the result. */
    void check(long regionId, Consumer<RegionResponse> answer);

    /**
     * Computes the checksum of a replica and sends it to the leader.
     *
     * @param index of the last entry that the storage snapshot contains
     * @param snapshot is closed when the checksum is complete or not needed
     */
    void computeChecksum(long regionId, long index, long term, KvSnapshot snapshot);

    /** The quarantined peers of a Region, as far as this Store knows. */
    TreeSet<Long> corruptPeers(long regionId);

    /** The log index at which the replicas of a Region differed without a majority, or 0. */
    long differAt(long regionId);

    /**
     * Why the leader rejects a change of membership: too many of the new voters are quarantined. Null if it accepts.
     */
    String changeRejection(Region region, ChangePeersRequest request);

    /**
     * Why the leader does not propose a change of membership yet: it gives up a replica, and the leader's own is not
     * known to be sound. Null if it may.
     */
    String changeDelay(Region region, ChangePeersRequest request);

    /**
     * Quarantines a replica whose rows cannot be read. Throws the exception again if no other replica can have the
     * rows: then the Store stops.
     */
    void damaged(long regionId, StorageException cause);
}
