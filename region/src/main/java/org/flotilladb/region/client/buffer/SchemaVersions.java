package org.flotilladb.region.client.buffer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import org.flotilladb.proto.Fence;
import org.flotilladb.region.client.common.ProtoBytes;
import org.flotilladb.region.runtime.LateTimestamps;

/**
 * The timestamps at which the writes of a transaction were planned, by key prefix. The commit sends them to the Stores,
 * which reject writes that were planned before a schema fence. Not thread-safe.
 */
public final class SchemaVersions {
    private final TreeMap<byte[], Plan> byPrefix = new TreeMap<>(Arrays::compareUnsigned);

    /** @param mark the savepoint position before the first write of the plan */
    private record Plan(Fence fence, long mark) {
        boolean isPending() {
            return fence.getTimestamp() == LateTimestamps.PENDING;
        }
    }

    public void add(byte[] prefix, long readTs, long mark) {
        if (!byPrefix.containsKey(prefix)) {
            Fence fence = Fence.newBuilder()
                    .setPrefix(ProtoBytes.wrap(prefix))
                    .setTimestamp(readTs)
                    .build();
            byPrefix.put(prefix, new Plan(fence, mark));
        }
    }

    public boolean contains(byte[] prefix) {
        return byPrefix.containsKey(prefix);
    }

    /** Removes the plans after a savepoint position, except plans with remaining locks. */
    public void rollbackTo(long mark, WriteBuffer buffer) {
        byPrefix.entrySet().removeIf(each -> each.getValue().mark >= mark && !buffer.holdsUnder(each.getKey()));
    }

    /** Gives the plans of the present statement its late timestamp. */
    public void confirm(long timestamp) {
        byPrefix.replaceAll((prefix, plan) -> plan.isPending()
                ? new Plan(plan.fence.toBuilder().setTimestamp(timestamp).build(), plan.mark)
                : plan);
    }

    /** Moves the plans that have passed the check of a renewal to its timestamp. */
    public void renew(long timestamp) {
        byPrefix.replaceAll((prefix, plan) -> plan.isPending() || plan.fence.getTimestamp() > timestamp
                ? plan
                : new Plan(plan.fence.toBuilder().setTimestamp(timestamp).build(), plan.mark));
    }

    public boolean hasPending() {
        return byPrefix.values().stream().anyMatch(Plan::isPending);
    }

    /** Removes the plans of a statement that has ended without a timestamp. */
    public void removePending() {
        byPrefix.values().removeIf(Plan::isPending);
    }

    public List<Fence> list() {
        List<Fence> fences = new ArrayList<>(byPrefix.size());
        for (Plan plan : byPrefix.values()) {
            fences.add(plan.fence);
        }
        return fences;
    }
}
