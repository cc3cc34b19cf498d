package org.flotilladb.engine.internal.feature.backup;

import java.sql.SQLException;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.DroppedSchedule;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Marks the folders of dropped databases, so that an empty start of the cluster does not restore them. Thread-safe. */
final class DropMarks {
    private static final Logger LOG = LoggerFactory.getLogger(DropMarks.class);
    /** The attempts of an hour. A place that was given up must not cause warnings forever. */
    private static final int MAX_ATTEMPTS = 12;

    private final ScheduleHost host;
    private final BackupClock clock;
    private int failedAttempts;
    private long failedMs;

    DropMarks(ScheduleHost host, BackupClock clock) {
        this.host = host;
        this.clock = clock;
    }

    synchronized void retryIfDue() {
        if (failedAttempts > 0 && Math.abs(clock.nowMs().getAsLong() - failedMs) >= ScheduleState.MAX_RETRY_MS) {
            failedAttempts++;
            writeAll(false);
        }
    }

    /** @param isFrozen whether the key space accepts no commit. The records then stay, and marking again does no harm */
    synchronized void writeAll(boolean isFrozen) {
        AutonomousTransactions transactions = new AutonomousTransactions(host.keySpace());
        boolean hasFailed = false;
        for (DroppedSchedule dropped : transactions.read(DroppedSchedule::all)) {
            if (!mark(dropped) && failedAttempts < MAX_ATTEMPTS) {
                hasFailed = true;
            } else if (!isFrozen) {
                transactions.run(transaction -> {
                    dropped.remove(transaction);
                    return 0;
                });
            }
        }
        failedAttempts = hasFailed ? Math.max(1, failedAttempts) : 0;
        failedMs = clock.nowMs().getAsLong();
    }

    /** Returns false if the place has failed. */
    private boolean mark(DroppedSchedule dropped) {
        BackupSchedule schedule = BackupSchedule.of(dropped.schedule());
        long run = DatabaseIdentity.of(dropped.identity()).id();
        long next = new DatabaseDirectory(host.keySpace()).number(dropped.name());
        BackupSource successor = BackupSource.of(host.keySpace(), next, dropped.name(), clock);
        boolean isRestored =
                next != 0 && successor.transactions().read(reader -> DatabaseIdentity.isRestored(reader, next));
        if (schedule == null || isRestored || !ClusterPlace.hasFolder(schedule, dropped.name())) {
            return true;
        }
        try {
            return BackupErrors.converted(schedule.directory(), () -> {
                AllowedPlaces.check(host.keySpace(), schedule.place(), host::allowedPlaces);
                RunHistory history = new RunHistory(schedule.place());
                if (history.writers().contains(run) && !history.isDropped()) {
                    history.add(successor.mark(RunMark.Kind.DROPPED, run), dropped.name());
                }
                return true;
            });
        } catch (SQLException e) {
            LOG.warn("A start without data would restore the dropped database {}: {}", dropped.name(), e.getMessage());
            return false;
        }
    }
}
