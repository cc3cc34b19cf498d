package org.flotilladb.engine.factory;

import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.feature.backup.ScheduleStatus;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.job.JobSchedule;
import org.flotilladb.engine.internal.job.Subscription;
import org.flotilladb.engine.keyspace.KeySpace;

/**
 * The jobs and scheduled backups of all databases in a key space.
 *
 * @param backupAgeMs the longest time since the last backup of a schedule, or since its start; -1 without a schedule
 * @param backupLogLagMs the longest time whose commits a schedule with a log has not stored; -1 without one, and {@code Long.MAX_VALUE} if a total loss would cost everything
 * @param failedSchedules the databases whose backups have the state FAILED
 * @param failedStatements the scheduled statements whose last run has failed
 * @param subscriptionLagMs how far the slowest subscription is behind; -1 without one
 */
public record BackgroundWork(
        long unfinishedJobs,
        long backupAgeMs,
        long backupLogLagMs,
        long failedSchedules,
        long failedStatements,
        long subscriptionLagMs) {

    /** Blocks, and throws the errors of the key space. */
    public static BackgroundWork of(KeySpace keySpace) {
        Set<Long> databases = new DatabaseDirectory(keySpace).namesByNumber().keySet();
        return new AutonomousTransactions(keySpace).read(reader -> {
            List<ScheduleStatus> schedules =
                    List.copyOf(ScheduleStatus.ofAll(reader, databases, System.currentTimeMillis())
                            .values());
            return new BackgroundWork(
                    databases.stream()
                            .mapToLong(id -> JobRegistry.unfinishedCount(keySpace, reader, id))
                            .sum(),
                    schedules.stream()
                            .filter(ScheduleStatus::hasSchedule)
                            .mapToLong(ScheduleStatus::ageMs)
                            .max()
                            .orElse(-1),
                    schedules.stream()
                            .filter(status -> status.hasLog() || !status.isRestorable())
                            .mapToLong(ScheduleStatus::unsavedMs)
                            .max()
                            .orElse(-1),
                    schedules.stream().filter(ScheduleStatus::hasFailed).count(),
                    databases.stream()
                            .mapToLong(id -> JobSchedule.failedCount(reader, id))
                            .sum(),
                    databases.stream()
                            .flatMap(id -> Subscription.all(reader, id).stream())
                            .mapToLong(subscription -> subscription.lagMs(reader.startTs()))
                            .max()
                            .orElse(-1));
        });
    }
}
