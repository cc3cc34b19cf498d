package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the changes of one database beside its backups. It has a thread of its own, because a full backup may take hours. See "The log of
 * changes" in docs/internals/backup-format.md. Thread-safe.
 */
final class BackupLog {
    private static final Logger LOG = LoggerFactory.getLogger(BackupLog.class);

    private static final long POLL_MS = 500;

    /** After a long failure each attempt may scan the database. So the pause grows with the failure, up to this limit. */
    private static final long MAX_RETRY_MS = 300_000;

    private static final int PAUSES_IN_FAILURE = 10;

    private final BackupSource source;
    private final ScheduleHost host;
    private final LongSupplier nowMs;
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean isFailing;

    /** Remembers its key, which takes long to derive. Null before the first use. */
    private Passphrase passphrase;

    private record Task(BackupSchedule schedule, LogState state) {}

    BackupLog(BackupSource source, ScheduleHost host, LongSupplier nowMs) {
        this.source = source;
        this.host = host;
        this.nowMs = nowMs;
    }

    void start() {
        Thread thread = new Thread(null, this::followUntilClosed, "flotilla-backup-log", 0, false);
        thread.setDaemon(true);
        thread.start();
    }

    private void followUntilClosed() {
        String lastFailure = "";
        try {
            for (long pauseMs = 0; !closed.await(pauseMs, TimeUnit.MILLISECONDS); ) {
                long beganNs = System.nanoTime();
                try {
                    pauseMs = (host.hasTurn() ? follow() : POLL_MS)
                            - TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
                    lastFailure = "";
                } catch (RuntimeException | OutOfMemoryError e) {
                    pauseMs = POLL_MS;
                    if (closed.getCount() > 0 && !e.toString().equals(lastFailure)) {
                        lastFailure = e.toString();
                        LOG.warn("The log of the database {} is delayed: {}", source.name(), lastFailure);
                    }
                }
            }
        } catch (InterruptedException e) {
            LOG.warn(
                    "This process stores no more changes of the database {}, because their thread was interrupted",
                    source.name());
        }
    }

    /** Stores the changes up to now. Returns the time from the beginning of this call to that of the next one. */
    synchronized long follow() {
        // The timestamp comes first, so that a database which still exists was not dropped before it.
        Moments now = new Moments(host.keySpace().history(), source.id());
        long timeMs = nowMs.getAsLong();
        Task task = source.transactions().read(this::task);
        isFailing = task != null && !task.state.error().isEmpty();
        if (task == null || task.state.upToTs() >= now.nowTs()) {
            return POLL_MS;
        }
        LogState next = attempt(task, now, timeMs);
        if (!record(task, next) || next == null) {
            return POLL_MS;
        }
        isFailing = !next.error().isEmpty();
        long intervalMs = 1000 * task.schedule.logSeconds();
        if (!isFailing) {
            host.keySpace().history().hold(CatalogKeys.backupLogState(source.id()), next.upToTs());
            return intervalMs;
        }
        if (!next.error().equals(task.state.error())) {
            LOG.error("The changes of the database {} are not stored: {}", source.name(), next.error());
        }
        return Math.max(intervalMs, Math.min(MAX_RETRY_MS, (timeMs - next.savedMs()) / PAUSES_IN_FAILURE));
    }

    /** Null if no log runs. */
    private Task task(KeyTransaction reader) {
        if (StoredNumber.of(reader.get(CatalogKeys.databaseByName(source.name()))) != source.id()) {
            return null;
        }
        BackupSchedule schedule = BackupSchedule.of(reader.get(CatalogKeys.backupSchedule(source.id())));
        LogState state = LogState.find(reader, source.id());
        return schedule == null || !schedule.hasLog() || state == null ? null : new Task(schedule, state);
    }

    /** Returns null if the log cannot continue. */
    private LogState attempt(Task task, Moments now, long timeMs) {
        try {
            return BackupErrors.converted(task.schedule.directory(), () -> write(task, now, timeMs));
        } catch (SQLException e) {
            if (e.getErrorCode() == KeyHistory.NO_HISTORY_CODE) {
                LOG.warn(
                        "The log of the database {} has a gap, and begins again with a full backup: {}",
                        source.name(),
                        e.getMessage());
                return null;
            }
            if (e.getCause() instanceof KeySpaceException cause && cause.kind() != FailureKind.REFUSED) {
                // An election is no failure of the place.
                throw cause;
            }
            return task.state.failed(e.getMessage());
        }
    }

    private LogState write(Task task, Moments now, long timeMs) throws IOException, SQLException {
        passphrase = passphrase == null ? Passphrase.ofProcess() : passphrase;
        try (LogAppend append =
                new LogAppend(source, host, passphrase, task.schedule.place(), task.state, now, timeMs)) {
            return append.run(() -> closed.getCount() == 0);
        }
    }

    /** Returns false if another process was faster, or the schedule has changed. */
    private boolean record(Task task, LogState next) {
        return 0
                < source.transactions().run(transaction -> {
                    Task current = task(transaction);
                    if (current == null || !current.state.equals(task.state)) {
                        return 0;
                    }
                    if (next == null) {
                        transaction.makesRoom();
                        transaction.delete(CatalogKeys.backupLogState(source.id()));
                    } else {
                        next.store(transaction, source.id());
                    }
                    return 1;
                });
    }

    boolean isFailing() {
        return isFailing;
    }

    void close() {
        closed.countDown();
    }
}
