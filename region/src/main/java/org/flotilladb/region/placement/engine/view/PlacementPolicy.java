package org.flotilladb.region.placement.engine.view;

import org.flotilladb.proto.PlacementSettings;

/**
 * The settings of the placement engine.
 *
 * @param replicas the number of voters of each Region
 * @param goneAfterNs a Store without heartbeats for this time is gone, and its peers are replaced
 * @param unresponsiveAfterNs a Store without heartbeats for this time is unresponsive and receives no peers or leaders
 * @param movesPerStore the maximum number of peers that one Store sends or receives concurrently
 * @param leaderMoves the maximum number of concurrent leader transfers for balance
 * @param balance whether to balance peers, leaders and load
 * @param spreadRegionBytes Regions are split at this size while further Stores can take a part of the data or the load
 * @param maxRegionBytes otherwise they are split at this size
 * @param mergeBelowBytes only adjacent Regions with a smaller total size are merged; 0 switches merges off
 * @param mergeAfterNs a Region is not merged for this time after a split, which probably had a reason
 * @param retentionMs the minimum time for which overwritten and deleted versions are kept
 * @param lockLeaseMs how long a process that is connected, but silent, keeps its row locks
 */
public record PlacementPolicy(
        int replicas,
        long goneAfterNs,
        long unresponsiveAfterNs,
        int movesPerStore,
        int leaderMoves,
        boolean balance,
        long spreadRegionBytes,
        long maxRegionBytes,
        long mergeBelowBytes,
        long mergeAfterNs,
        long retentionMs,
        long lockLeaseMs) {
    /** The maximum number of replicas. */
    public static final int MAX_REPLICAS = 9;

    private static final long MAX_MERGED_BYTES = 1L << 40;
    private static final long MIN_REGION_BYTES = 64 << 10;
    /** Clients announce their transactions once a second. */
    private static final long MIN_RETENTION_MS = 3000;
    /** 100 days. */
    private static final long MAX_RETENTION_MS = 8_640_000_000L;

    /** A process that has ended keeps its locks nearly as long. */
    private static final long MIN_LOCK_LEASE_MS = 2000;
    /** One day. */
    private static final long MAX_LOCK_LEASE_MS = 86_400_000;

    private static final long MS = 1_000_000L;
    private static final long MAX_MS = Long.MAX_VALUE / MS / 4;

    public static final PlacementPolicy DEFAULT = new PlacementPolicy(
            3,
            30 * 60_000 * MS,
            10_000 * MS,
            4,
            16,
            true,
            96L << 20,
            4L << 30,
            2L << 30,
            10 * 60_000 * MS,
            3_600_000,
            30_000);

    /** The given settings, with defaults for those that are missing. */
    public static PlacementPolicy of(PlacementSettings settings) {
        return new PlacementPolicy(
                settings.hasReplicas() ? settings.getReplicas() : DEFAULT.replicas,
                settings.hasGoneAfterMs() ? settings.getGoneAfterMs() * MS : DEFAULT.goneAfterNs,
                settings.hasSilentAfterMs() ? settings.getSilentAfterMs() * MS : DEFAULT.unresponsiveAfterNs,
                settings.hasMovesPerStore() ? settings.getMovesPerStore() : DEFAULT.movesPerStore,
                settings.hasLeaderMoves() ? settings.getLeaderMoves() : DEFAULT.leaderMoves,
                settings.hasBalance() ? settings.getBalance() : DEFAULT.balance,
                settings.hasSpreadRegionBytes() ? settings.getSpreadRegionBytes() : DEFAULT.spreadRegionBytes,
                settings.hasMaxRegionBytes() ? settings.getMaxRegionBytes() : DEFAULT.maxRegionBytes,
                settings.hasMergeBelowBytes() ? settings.getMergeBelowBytes() : DEFAULT.mergeBelowBytes,
                settings.hasMergeAfterMs() ? settings.getMergeAfterMs() * MS : DEFAULT.mergeAfterNs,
                settings.hasRetentionMs() ? settings.getRetentionMs() : DEFAULT.retentionMs,
                settings.hasLockLeaseMs() ? settings.getLockLeaseMs() : DEFAULT.lockLeaseMs);
    }

    /** All settings with their values. */
    public PlacementSettings toSettings() {
        return PlacementSettings.newBuilder()
                .setReplicas(replicas)
                .setGoneAfterMs(goneAfterNs / MS)
                .setSilentAfterMs(unresponsiveAfterNs / MS)
                .setMovesPerStore(movesPerStore)
                .setLeaderMoves(leaderMoves)
                .setBalance(balance)
                .setSpreadRegionBytes(spreadRegionBytes)
                .setMaxRegionBytes(maxRegionBytes)
                .setMergeBelowBytes(mergeBelowBytes)
                .setMergeAfterMs(mergeAfterNs / MS)
                .setRetentionMs(retentionMs)
                .setLockLeaseMs(lockLeaseMs)
                .build();
    }

    /** Validates new settings. Returns the error, or null. */
    public static String validate(PlacementSettings wanted) {
        if (wanted.hasReplicas() && (wanted.getReplicas() < 1 || wanted.getReplicas() > MAX_REPLICAS)) {
            return "replicas must be 1 to " + MAX_REPLICAS + ", not " + wanted.getReplicas();
        }
        if (wanted.hasGoneAfterMs() && !inRange(wanted.getGoneAfterMs(), 1000, MAX_MS)) {
            return "gone_after_ms must be 1000 or more, not " + wanted.getGoneAfterMs();
        }
        if (wanted.hasSilentAfterMs() && !inRange(wanted.getSilentAfterMs(), 500, MAX_MS)) {
            return "silent_after_ms must be 500 or more, not " + wanted.getSilentAfterMs();
        }
        if (wanted.hasMovesPerStore() && !inRange(wanted.getMovesPerStore(), 1, 64)) {
            return "moves_per_store must be 1 to 64, not " + wanted.getMovesPerStore();
        }
        if (wanted.hasLeaderMoves() && !inRange(wanted.getLeaderMoves(), 1, 1000)) {
            return "leader_moves must be 1 to 1000, not " + wanted.getLeaderMoves();
        }
        if (wanted.hasSpreadRegionBytes()
                && !inRange(wanted.getSpreadRegionBytes(), MIN_REGION_BYTES, MAX_MERGED_BYTES)) {
            return "spread_region_bytes must be " + MIN_REGION_BYTES + " to " + MAX_MERGED_BYTES + ", not "
                    + wanted.getSpreadRegionBytes();
        }
        if (wanted.hasMaxRegionBytes() && !inRange(wanted.getMaxRegionBytes(), MIN_REGION_BYTES, MAX_MERGED_BYTES)) {
            return "max_region_bytes must be " + MIN_REGION_BYTES + " to " + MAX_MERGED_BYTES + ", not "
                    + wanted.getMaxRegionBytes();
        }
        if (wanted.hasMergeBelowBytes() && !inRange(wanted.getMergeBelowBytes(), 0, MAX_MERGED_BYTES)) {
            return "merge_below_bytes must be 0 to " + MAX_MERGED_BYTES + ", not " + wanted.getMergeBelowBytes();
        }
        if (wanted.hasMergeAfterMs() && !inRange(wanted.getMergeAfterMs(), 0, MAX_MS)) {
            return "merge_after_ms must be 0 or more, not " + wanted.getMergeAfterMs();
        }
        if (wanted.hasRetentionMs() && !inRange(wanted.getRetentionMs(), MIN_RETENTION_MS, MAX_RETENTION_MS)) {
            return "retention_ms must be " + MIN_RETENTION_MS + " to " + MAX_RETENTION_MS + ", not "
                    + wanted.getRetentionMs();
        }
        if (wanted.hasLockLeaseMs() && !inRange(wanted.getLockLeaseMs(), MIN_LOCK_LEASE_MS, MAX_LOCK_LEASE_MS)) {
            return "lock_lease_ms must be " + MIN_LOCK_LEASE_MS + " to " + MAX_LOCK_LEASE_MS + ", not "
                    + wanted.getLockLeaseMs();
        }
        return null;
    }

    private static boolean inRange(long value, long least, long most) {
        return value >= least && value <= most;
    }
}
