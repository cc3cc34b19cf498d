package org.flotilladb.driver.keyspace;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.CheckRegionResponse;
import org.flotilladb.proto.DownPeer;
import org.flotilladb.proto.ListOperatorsResponse;
import org.flotilladb.proto.ListRegionsResponse;
import org.flotilladb.proto.ListStoresResponse;
import org.flotilladb.proto.OperatorStatus;
import org.flotilladb.proto.PeerRole;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.RegionHeartbeat;
import org.flotilladb.proto.RegionRoute;
import org.flotilladb.proto.SafePointStatus;
import org.flotilladb.proto.StoreRecord;
import org.flotilladb.proto.StoreState;
import org.flotilladb.proto.StoreStatus;
import org.flotilladb.region.client.CompactionClient;
import org.flotilladb.region.client.ConsistencyCheckClient;
import org.flotilladb.region.client.OrphanedLockScanner;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.routing.AdminClient;

/**
 * Gives the SQL engine access to the Placement Driver, for system tables and admin commands. Safe for use by many
 * threads.
 */
final class RegionClusterAdmin implements ClusterAdmin {
    private static final int PAGE_REGIONS = 500;
    private static final String STORE_STATE_PREFIX = "STORE_";

    /** Longer than the limit of a check, after which a Store ends it. */
    private static final long CHECK_TIMEOUT_MS = 1_200_000;
    /** The transaction that asks for a compaction has itself begun a moment before it. */
    private static final long OWN_TRANSACTION_MS = 1000;

    private final AdminClient client;
    private final ConsistencyCheckClient checks;
    private final OrphanedLockScanner locks;
    private final CompactionClient compactions;
    private final KeySpace keySpace;
    private final KeyScope scope;
    private final String localAddress;

    /** @param keySpace of the same cluster; it stores some of the settings */
    RegionClusterAdmin(TransactionClient client, KeySpace keySpace, KeyScope scope) {
        this.scope = scope;
        this.keySpace = keySpace;
        this.localAddress = client.localAddress();
        this.client = client.placement().steering();
        this.checks = new ConsistencyCheckClient(client, CHECK_TIMEOUT_MS);
        this.locks = new OrphanedLockScanner(client);
        this.compactions = new CompactionClient(client);
    }

    @Override
    public List<StoreLine> stores() {
        ListStoresResponse all = BlockingCalls.await(client.stores());
        long silentAfterMs = all.getSettings().getSilentAfterMs();
        return all.getStoresList().stream()
                .map(status -> line(status, silentAfterMs))
                .toList();
    }

    @Override
    public String localAddress() {
        return localAddress;
    }

    private static StoreLine line(StoreStatus status, long silentAfterMs) {
        StoreRecord store = status.getStore();
        boolean alive = status.getHeard() && status.getSilentMs() < silentAfterMs;
        boolean inService =
                store.getState() == StoreState.STORE_UP || store.getState() == StoreState.STORE_WITHOUT_LEADERS;
        return new StoreLine(
                store.getId(),
                store.getAddress(),
                alive && inService && status.getEnding()
                        ? "ENDING"
                        : store.getState().name().substring(STORE_STATE_PREFIX.length()),
                alive,
                status.getSilentMs(),
                store.getLabelsList().stream()
                        .map(label -> label.getKey() + "=" + label.getValue())
                        .collect(Collectors.joining(",")),
                status.getRegions(),
                status.getLeaders(),
                status.getSizeBytes(),
                status.getCapacityBytes(),
                status.getAvailableBytes(),
                status.getWritesPerSecond(),
                status.getReadsPerSecond(),
                status.getKeepsPlacement());
    }

    @Override
    public RegionPage regions(byte[] from) {
        ListRegionsResponse page = BlockingCalls.await(client.regions(from, PAGE_REGIONS));
        return new RegionPage(
                page.getRegionsList().stream().map(RegionClusterAdmin::line).toList(),
                page.getMore() ? page.getNext().toByteArray() : null);
    }

    private static RegionLine line(RegionHeartbeat report) {
        Region region = report.getRegion();
        return new RegionLine(
                range(region),
                region.getEpoch().getConfVersion(),
                region.getEpoch().getRangeVersion(),
                region.getPeersList().stream()
                        .map(peer -> new PeerPlace(peer.getId(), peer.getStoreId(), words(peer.getRole())))
                        .toList(),
                report.getLeaderStoreId(),
                report.getSizeBytes(),
                report.getKeys(),
                report.getWritesPerSecond(),
                report.getReadsPerSecond(),
                report.getPendingPeersList(),
                report.getDownPeersList().stream().map(DownPeer::getPeerId).toList());
    }

    private static String words(PeerRole role) {
        return role == PeerRole.VOTER
                ? ""
                : role.name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    private static RegionRange range(Region region) {
        return new RegionRange(
                region.getId(), region.getStart().toByteArray(), region.getEnd().toByteArray());
    }

    @Override
    public RegionRange region(long regionId) {
        RegionRoute route = BlockingCalls.await(client.region(regionId));
        return route == null ? null : range(route.getRegion());
    }

    @Override
    public List<OperatorLine> operators() {
        ListOperatorsResponse all = BlockingCalls.await(client.operators());
        List<OperatorLine> lines = new ArrayList<>();
        all.getRunningList().forEach(operator -> lines.add(line(operator, true)));
        all.getFinishedList().forEach(operator -> lines.add(line(operator, false)));
        return lines;
    }

    private static OperatorLine line(OperatorStatus operator, boolean running) {
        return new OperatorLine(
                operator.getId(),
                operator.getRegionId(),
                operator.getKind(),
                operator.getReason(),
                operator.getState(),
                operator.getStep(),
                operator.getStepsList(),
                running,
                operator.getAgeMs());
    }

    @Override
    public SortedMap<String, String> settings() {
        ListStoresResponse all = BlockingCalls.await(client.stores());
        SortedMap<String, String> settings = PlacementSettingNames.toMap(all.getSettings());
        for (ClusterSettings setting : ClusterSettings.values()) {
            settings.put(setting.settingName(), String.valueOf(setting.isOn(keySpace)));
        }
        // The safe points are no settings, but depend on one.
        settings.put("safe_point", time(all.getSafePoint().getSafePoint()));
        settings.put("safe_point_closed", time(all.getSafePoint().getClosedSafePoint()));
        settings.put("safe_point_held_back_by", heldBack(all.getSafePoint()));
        settings.put("safe_point_age_ms", String.valueOf(all.getSafePoint().getAgeMs()));
        settings.put(
                "safe_point_held_back_ms", String.valueOf(all.getSafePoint().getHeldBackMs()));
        return settings;
    }

    /** Formats the time of a timestamp; empty for 0. */
    private static String time(long timestamp) {
        return timestamp == 0
                ? ""
                : Instant.ofEpochMilli(KeyHistory.timeMs(timestamp)).toString();
    }

    private static String heldBack(SafePointStatus status) {
        String since = status.getHeldBackAt() == 0 ? "" : ", open since " + time(status.getHeldBackAt());
        return status.getHeldBackBy() + since;
    }

    @Override
    public void set(String name, String value) {
        scope.requireAll();
        for (ClusterSettings setting : ClusterSettings.values()) {
            if (name.strip().equalsIgnoreCase(setting.settingName())) {
                setting.set(keySpace, PlacementSettingNames.parseFlag(setting.settingName(), value));
                return;
            }
        }
        setPlacement(name, value);
    }

    @Override
    public void setPlacement(String name, String value) {
        scope.requireAll();
        BlockingCalls.await(client.set(PlacementSettingNames.parse(name, value)));
    }

    @Override
    public SortedMap<String, String> chosenPlacement() {
        ListStoresResponse all = BlockingCalls.await(client.stores());
        SortedMap<String, String> settings = PlacementSettingNames.toMap(all.getSettings());
        settings.keySet().retainAll(all.getChosenSettingsList());
        return settings;
    }

    @Override
    public long transferLeader(long regionId, long toStoreId) {
        scope.requireAll();
        return BlockingCalls.await(client.moveLeader(regionId, toStoreId));
    }

    @Override
    public long movePeer(long regionId, long fromStoreId, long toStoreId) {
        scope.requireAll();
        return BlockingCalls.await(client.movePeer(regionId, fromStoreId, toStoreId));
    }

    @Override
    public long merge(long regionId, long targetRegionId) {
        scope.requireAll();
        return BlockingCalls.await(client.merge(regionId, targetRegionId));
    }

    @Override
    public RegionCheck check(long regionId) {
        scope.requireAll();
        CheckRegionResponse checked = BlockingCalls.await(checks.check(regionId));
        return new RegionCheck(
                switch (checked.getVerdict()) {
                    case CHECK_EQUAL -> Verdict.EQUAL;
                    case CHECK_SINGLE -> Verdict.SINGLE;
                    case CHECK_INCOMPLETE, UNRECOGNIZED -> Verdict.INCOMPLETE;
                    case CHECK_CORRUPT -> Verdict.CORRUPT;
                    case CHECK_UNDECIDED -> Verdict.UNDECIDED;
                    case CHECK_VOID -> Verdict.CHANGED;
                },
                checked.getChecksumsCount(),
                checked.getCorruptStoresList(),
                checked.getSilentStoresList(),
                checked.getMessage() + ".");
    }

    @Override
    public LockPage leftLocks(byte[] start, byte[] end, long minAgeMs) {
        scope.requireWrite(start);
        OrphanedLockScanner.Page page = BlockingCalls.await(locks.page(start, end, minAgeMs));
        return new LockPage(page.locks().stream().map(RegionClusterAdmin::line).toList(), page.next());
    }

    private static LeftLock line(OrphanedLockScanner.Left lock) {
        return new LeftLock(
                lock.lock().getKey().toByteArray(),
                lock.lock().getPrimary().toByteArray(),
                lock.lock().getStartTs(),
                lock.ageMs(),
                switch (lock.end()) {
                    case COMMITTED -> LockOwner.COMMITTED;
                    case ROLLED_BACK -> LockOwner.ROLLED_BACK;
                    case SILENT -> LockOwner.SILENT;
                });
    }

    @Override
    public boolean cancelOperator(long operatorId) {
        scope.requireAll();
        return BlockingCalls.await(client.cancelOperator(operatorId));
    }

    @Override
    public String compact() {
        scope.requireAll();
        ListStoresResponse all = BlockingCalls.await(client.stores());
        // The Stores of an embedded database send none.
        boolean haveHeartbeats = all.getStoresList().stream().anyMatch(StoreStatus::getHeard);
        List<String> running = new ArrayList<>();
        List<String> silent = new ArrayList<>();
        for (StoreStatus status : all.getStoresList()) {
            StoreState state = status.getStore().getState();
            if (state != StoreState.STORE_GONE && state != StoreState.STORE_REMOVED) {
                boolean isSilent = haveHeartbeats
                        && status.getSilentMs() >= all.getSettings().getSilentAfterMs();
                (isSilent ? silent : running).add(status.getStore().getAddress());
            }
        }
        long wanted = BlockingCalls.await(compactions.compact(running));
        long reached = BlockingCalls.await(client.stores()).getSafePoint().getSafePoint();
        return "Compacted " + running.size() + (running.size() == 1 ? " Store." : " Stores.")
                + (silent.isEmpty() ? "" : " Skipped, because they do not respond: " + String.join(", ", silent) + ".")
                + (KeyHistory.timeMs(wanted - reached) > OWN_TRANSACTION_MS
                        ? " An open transaction or a subscription keeps the rows that were deleted after "
                                + time(reached) + "."
                        : "");
    }

    @Override
    public void setStoreState(long storeId, WantedState state) {
        scope.requireAll();
        BlockingCalls.await(client.setStoreState(
                storeId,
                switch (state) {
                    case UP -> StoreState.STORE_UP;
                    case WITHOUT_LEADERS -> StoreState.STORE_WITHOUT_LEADERS;
                    case DRAINING -> StoreState.STORE_DRAINING;
                    case GONE -> StoreState.STORE_GONE;
                }));
    }
}
