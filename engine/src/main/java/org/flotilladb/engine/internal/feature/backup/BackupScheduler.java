package org.flotilladb.engine.internal.feature.backup;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.backup.BackupSchedules;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupDirectory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the backup schedules of all databases in a key space, one backup after the other. A change of a schedule raises the catalog
 * epoch, so without schedules it reads nothing. Thread-safe.
 */
public final class BackupScheduler implements BackupSchedules {
    private static final Logger LOG = LoggerFactory.getLogger(BackupScheduler.class);
    private static final long POLL_NS = 1_000_000_000L;
    private static final long MAX_JOIN_MS = 1000;
    private static final long MAX_STORE_MS = 20_000;

    private final ScheduleHost host;
    private final BackupClock clock;
    private volatile boolean closed;
    private final Map<Long, ScheduledDatabase> databases = new ConcurrentHashMap<>();

    /** By the number of the database. */
    private volatile Map<Long, BackupSchedule> schedules = Map.of();

    private long epoch = -1;
    private String lastFailure = "";
    private volatile Workers thread;

    private final BackupWatch watch;
    private final DropMarks drops;

    /** Whether any database has a schedule, or a setting that names a place. */
    private volatile boolean isWatched;

    private Workers.Task watching;

    public BackupScheduler(ScheduleHost host, BackupClock clock) {
        this.host = host;
        this.clock = clock;
        this.watch = new BackupWatch(host, clock);
        this.drops = new DropMarks(host, clock);
    }

    public BackupScheduler start() {
        thread = new Workers("flotilla-backup-schedule", 2);
        thread.repeat(POLL_NS, this::pollOrLog);
        return this;
    }

    private long pollOrLog() {
        try {
            poll();
            lastFailure = "";
        } catch (RuntimeException e) {
            // Without a schedule, an unavailable cluster is not the concern of this class.
            boolean matters = !schedules.isEmpty() || !(e instanceof KeySpaceException);
            if (matters && !closed && !e.toString().equals(lastFailure)) {
                lastFailure = e.toString();
                LOG.warn("The scheduled backups are delayed: {}", lastFailure);
            }
        }
        return POLL_NS;
    }

    private long watchOrLog() {
        try {
            watch();
        } catch (KeySpaceException e) {
            // The other thread reports a cluster that does not answer.
            LOG.debug("The state of the backups is unknown", e);
        }
        return POLL_NS;
    }

    /** Updates {@link #failingCount}. Tests call it instead of {@link #start}. */
    void watch() {
        if (isWatched && !closed) {
            watch.poll();
        }
    }

    /** Takes the backups that are due. Tests call it instead of {@link #start}. */
    public void poll() {
        if (!host.hasTurn()) {
            return;
        }
        forEach(refresh(), ScheduledDatabase::follow);
        drops.retryIfDue();
    }

    private void forEach(Map<Long, BackupSchedule> current, BiConsumer<ScheduledDatabase, BackupSchedule> action) {
        current.forEach((id, schedule) -> {
            ScheduledDatabase database = databases.get(id);
            if (!closed && database != null) {
                action.accept(database, schedule);
            }
        });
    }

    private synchronized Map<Long, BackupSchedule> refresh() {
        long newest = host.keySpace().catalogEpoch(true);
        if (newest != epoch && !closed) {
            Map<Long, String> names = new DatabaseDirectory(host.keySpace()).namesByNumber();
            drops.writeAll(false);
            adoptNew(names);
            schedules = readSchedules(databases);
            isWatched = !schedules.isEmpty() || hasSetting(names.keySet());
            if (isWatched && watching == null && thread != null) {
                watching = thread.repeat(0, this::watchOrLog);
            }
            databases.forEach((id, database) -> database.runLog(
                    !closed && schedules.containsKey(id) && schedules.get(id).hasLog(), thread != null));
            // A registry without jobs has no thread, so it needs no closing.
            databases.keySet().retainAll(schedules.keySet());
            epoch = newest;
        }
        return schedules;
    }

    private void adoptNew(Map<Long, String> names) {
        ClusterPlace place = ClusterPlace.of(host, clock);
        names.forEach((id, name) -> {
            if (!schedules.containsKey(id)) {
                place.adoptIfNew(BackupSource.of(host.keySpace(), id, name, clock));
            }
        });
    }

    private boolean hasSetting(Set<Long> ids) {
        return !host.sources().orElse(Map.of()).isEmpty()
                || new AutonomousTransactions(host.keySpace())
                        .read(reader -> ids.stream()
                                .anyMatch(id -> !BackupIntent.find(reader, id)
                                        .location()
                                        .isEmpty()));
    }

    /** Does what the threads of the logs do at each interval. Tests call it instead of {@link #start}. */
    void pollLogs(boolean isLast) {
        forEach(refresh(), (database, schedule) -> database.storeChanges(schedule, isLast));
    }

    @Override
    public boolean storeChanges(BooleanSupplier isLast) {
        try {
            if (!closed && refresh().values().stream().anyMatch(BackupSchedule::hasLog)) {
                CompletableFuture<?> stored = Workers.onOwnThread(
                        "flotilla-backup-log", Executors.callable(() -> pollLogs(isLast.getAsBoolean())));
                if (!Waits.hasEnded(stored, MAX_STORE_MS)) {
                    throw new CompletionException(new TimeoutException());
                }
                stored.join();
            }
            return !closed;
        } catch (KeySpaceException | CompletionException e) {
            if (!schedules.isEmpty()) {
                LOG.warn(
                        "The last changes are not in the log of the backups until the database is opened again: {}",
                        e.toString());
            }
            return false;
        }
    }

    /** @param known receives the databases with a schedule that it lacks */
    private Map<Long, BackupSchedule> readSchedules(Map<Long, ScheduledDatabase> known) {
        KeySpace keySpace = host.keySpace();
        AutonomousTransactions transactions = new AutonomousTransactions(keySpace);
        Map<Long, BackupSchedule> found = new TreeMap<>();
        new DatabaseDirectory(keySpace).namesByNumber().forEach((id, name) -> {
            BackupSchedule schedule =
                    BackupSchedule.of(transactions.read(reader -> reader.get(CatalogKeys.backupSchedule(id))));
            if (schedule != null) {
                found.put(id, schedule);
                known.computeIfAbsent(
                        id, absent -> new ScheduledDatabase(BackupSource.of(keySpace, id, name, clock), host, clock));
            }
        });
        return found;
    }

    @Override
    public int failingCount() {
        return isWatched && host.hasTurn() ? watch.failingCount() : 0;
    }

    @Override
    public boolean knowsLog() {
        return schedules.values().stream().anyMatch(BackupSchedule::hasLog);
    }

    @Override
    public String checkPlace(long database, long backupMs) {
        BackupSchedule schedule = BackupSchedule.of(new AutonomousTransactions(host.keySpace())
                .read(reader -> reader.get(CatalogKeys.backupSchedule(database))));
        Map<Long, String> names = new DatabaseDirectory(host.keySpace()).namesByNumber();
        try {
            boolean isFound = schedule == null
                    || BackupErrors.converted(schedule.directory(), () -> {
                        AllowedPlaces.check(host.keySpace(), schedule.place(), host::allowedPlaces);
                        BackupSource.of(host.keySpace(), database, names.getOrDefault(database, ""), clock)
                                .requirePassphrase();
                        return BackupDirectory.reaches(BackupDirectory.members(schedule.place()), backupMs);
                    });
            return isFound
                    ? ""
                    : "The last backup is not in " + schedule.directory()
                            + ": give all nodes the same shared directory, or use a bucket.";
        } catch (SQLException e) {
            return e.getMessage();
        }
    }

    @Override
    public boolean prepareLast() {
        adoptNew(new DatabaseDirectory(host.keySpace()).namesByNumber());
        Map<Long, ScheduledDatabase> all = new HashMap<>();
        readSchedules(all);
        all.values().forEach(ScheduledDatabase::prepareLast);
        return !all.isEmpty();
    }

    @Override
    public List<LastFailure> takeLast(boolean acceptsVanished) {
        return takeLast(schedule -> true, acceptsVanished);
    }

    @Override
    public List<LastFailure> endLogs() {
        return takeLast(BackupSchedule::hasLog, false);
    }

    private List<LastFailure> takeLast(Predicate<BackupSchedule> isWanted, boolean acceptsVanished) {
        Map<Long, ScheduledDatabase> all = new HashMap<>();
        List<LastFailure> failures = new ArrayList<>();
        drops.writeAll(true);
        readSchedules(all).forEach((id, schedule) -> {
            if (isWanted.test(schedule)) {
                all.get(id).takeLast(schedule, acceptsVanished).ifPresent(failures::add);
            }
        });
        return failures;
    }

    @Override
    public void close() {
        closed = true;
        databases.values().forEach(ScheduledDatabase::close);
        if (thread != null) {
            thread.finish();
            thread.awaitEnd(MAX_JOIN_MS);
        }
    }
}
