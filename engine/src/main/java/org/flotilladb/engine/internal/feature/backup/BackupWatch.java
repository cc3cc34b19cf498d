package org.flotilladb.engine.internal.feature.backup;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the status of all databases for the health, and keeps their intents equal to the settings of this node. It has its own thread,
 * because it must notice that the others hang. One thread calls {@link #poll}.
 */
final class BackupWatch {
    private static final Logger LOG = LoggerFactory.getLogger(BackupWatch.class);

    /** After a restart, the log is overdue until its first file. */
    private static final int POLLS_BEFORE_LOGGING = 5;

    private final ScheduleHost host;
    private final BackupClock clock;

    /** By the number of the database. */
    private final Map<Long, Integer> failedPolls = new ConcurrentHashMap<>();

    private long epoch = -1;
    private Optional<Map<String, RestoreSource>> recorded = Optional.empty();

    BackupWatch(ScheduleHost host, BackupClock clock) {
        this.host = host;
        this.clock = clock;
    }

    int failingCount() {
        return failedPolls.size();
    }

    void poll() {
        if (!host.hasTurn()) {
            epoch = -1;
            failedPolls.clear();
            return;
        }
        KeySpace keySpace = host.keySpace();
        long newest = keySpace.catalogEpoch(true);
        Optional<Map<String, RestoreSource>> sources = host.sources();
        Map<Long, String> names = new DatabaseDirectory(keySpace).namesByNumber();
        if (sources.isPresent() && (newest != epoch || !sources.equals(recorded))) {
            ClusterPlace settings = new ClusterPlace(sources.get(), clock);
            names.forEach(
                    (id, name) -> recordSetting(BackupSource.of(keySpace, id, name, clock), settings.sourceOf(name)));
            epoch = newest;
            recorded = sources;
        }
        Map<Long, ScheduleStatus> failed = new AutonomousTransactions(keySpace)
                .read(reader -> ScheduleStatus.ofAll(
                        reader, names.keySet(), clock.nowMs().getAsLong()));
        failed.values().removeIf(status -> !status.hasFailed());
        failedPolls.keySet().retainAll(failed.keySet());
        failed.forEach((id, status) -> {
            if (failedPolls.merge(id, 1, Integer::sum) == POLLS_BEFORE_LOGGING && !status.hasError()) {
                LOG.error("The backups of the database {} have failed: {}", names.get(id), status.message());
            }
        });
    }

    /** @param source null if this node names none */
    private void recordSetting(BackupSource database, RestoreSource source) {
        if (source != null) {
            BackupSchedule schedule = database.schedule();
            database.changeIntent(intent -> StartedDatabase.naming(intent, source, schedule));
            return;
        }
        // Another application may share the cluster, and name the place at its own nodes.
        String location = database.intent().location();
        String place = location + "/";
        boolean restoresOthers = host.isServer()
                && host.sources().orElseThrow().values().stream().anyMatch(each -> each.mode() == Mode.HOME);
        if (location.isEmpty()
                || AllowedPlaces.ofAnyNode(host.keySpace()).stream()
                        .noneMatch(restoresOthers ? place::equals : place::startsWith)) {
            database.changeIntent(intent -> intent.naming("", restoresOthers ? Mode.HOME : Mode.EITHER));
        }
    }
}
