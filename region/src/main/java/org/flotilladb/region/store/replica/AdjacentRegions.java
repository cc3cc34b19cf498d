package org.flotilladb.region.store.replica;

import java.util.List;
import org.flotilladb.proto.CommitMergeRequest;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvStore.KvBatch;

/**
 * What the peers of a Store need to know about each other when two adjacent Regions merge. Called by the loop alone.
 */
public interface AdjacentRegions {
    /** The record of a Region, or null if its peer is missing, uninitialized or removed. */
    Region record(long regionId);

    /** Whether the target's record has space for the name of the source. */
    boolean canRecordMerge(Region source, Region target);

    /** A prepared source on this Store whose target is this Region, or null. */
    Region sourceOf(long targetId);

    /** Adapts to a new record of a source. The effects of the entry may not be visible yet. */
    void changed(long sourceId);

    /**
     * Whether the source's peer on this Store has applied its preparation. Otherwise it receives the missing entries,
     * and the target's group is included in later rounds until the peer is ready.
     */
    boolean isReady(CommitMergeRequest merge);

    /** Replaces the source's peer by a tombstone in the batch. The rows stay, because they belong to the target. */
    void merge(CommitMergeRequest merge, KvBatch batch);

    /** Closes the sources' peers after the batch is visible, and updates the range of the target for local readers. */
    void merged(long targetId, Region before, List<Long> sourceIds);
}
