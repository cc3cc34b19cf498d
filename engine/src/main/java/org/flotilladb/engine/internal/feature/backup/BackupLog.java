package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Latch;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.HistoryRule;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.internal.feature.backup.file.RunHistory;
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

    private final BackupSource source;
    private final ScheduleHost host;

    private final Latch closed = new Latch();
    private volatile boolean isFailing;

    /** Remembers its key, which takes long to derive. Null before the first use. */
    private Passphrase passphrase;

    /** The file that this object has recorded last. Only then is it enough to list the files after it. */
    private String lastName = "";

    /** @param isFormer whether the log goes on in the former place, because the new one has no backup yet */
    private record Task(BackupSchedule schedule, LogState state, boolean isFormer) {
        /** Of the state, and the name of the hold. */
        byte[] key(long database) {
            return isFormer ? CatalogKeys.formerLogState(database) : CatalogKeys.backupLogState(database);
        }
    }

    BackupLog(BackupSource source, ScheduleHost host) {
        this.source = source;
        this.host = host;
    }

    void start() {
        Workers.loop("flotilla-backup-log", this::followUntilClosed);
    }

    private void followUntilClosed() {
        String lastFailure = "";
        try {
            for (long pauseMs = 0; !closed.await(pauseMs, TimeUnit.MILLISECONDS); ) {
                long beganNs = System.nanoTime();
                try {
                    pauseMs = host.hasTurn() ? follow(false) : POLL_MS;
                    // After a long failure each attempt may scan the database, so it gets the whole pause.
                    pauseMs -= isFailing ? 0 : TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
                    lastFailure = "";
                } catch (RuntimeException e) {
                    pauseMs = POLL_MS;
                    if (!closed.isReleased() && !e.toString().equals(lastFailure)) {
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

    /**
     * Stores the changes up to now. Returns the time until the next call.
     *
     * @param isLast whether to write an end mark, after which this object writes no more
     */
    synchronized long follow(boolean isLast) {
        Task task = closed.isReleased() ? null : source.transactions().read(this::task);
        isFailing = task != null && !task.state.error().isEmpty();
        if (task == null) {
            return POLL_MS;
        }
        LogState next = attempt(task, isLast);
        if (next == null && task.isFormer) {
            // The state remains, because it shows whether the new place is the former one under another path.
            next = task.state.failed("The log cannot continue there.");
        }
        if (!record(task, next)) {
            // The database may have begun a new run.
            Task now = source.transactions().read(this::task);
            return now != null && now.state.identity() != task.state.identity() ? follow(isLast) : POLL_MS;
        } else if (next == null) {
            return POLL_MS;
        }
        isFailing = !next.error().isEmpty();
        lastName = isFailing ? "" : next.lastName();
        if (!isFailing) {
            host.keySpace().history().hold(task.key(source.id()), next.upToTs());
        } else if (!task.isFormer && (isLast || !next.error().equals(task.state.error()))) {
            LOG.error("The changes of the database {} are not stored: {}", source.name(), next.error());
        }
        if (isLast) {
            close();
        }
        return 1000 * task.schedule.logSeconds();
    }

    /** Writes the end mark without writing a key. Returns false if no log runs, or if it cannot continue. */
    synchronized boolean endFrozen(boolean inFormerPlace) throws SQLException {
        Task task = source.transactions().read(this::task);
        return task != null
                && task.isFormer == inFormerPlace
                && BackupErrors.converted(task.schedule.directory(), () -> write(task, true, true)) != null;
    }

    /** Null if no log runs. */
    private Task task(KeyTransaction reader) {
        if (!source.exists(reader)) {
            return null;
        }
        BackupSchedule schedule = BackupSchedule.of(reader.get(CatalogKeys.backupSchedule(source.id())));
        if (schedule == null || !schedule.hasLog()) {
            return null;
        }
        LogState state = LogState.find(reader, source.id());
        if (state != null) {
            return new Task(schedule, state, false);
        }
        BackupSchedule former = BackupSchedule.findFormer(reader, source.id());
        state = LogState.findFormer(reader, source.id());
        return former != null && former.hasLog() && state != null && HistoryRule.FORMER_PLACE_GETS_THE_LOG.holds()
                ? new Task(former, state, true)
                : null;
    }

    private LogState attempt(Task task, boolean isLast) {
        try {
            return BackupErrors.converted(task.schedule.directory(), () -> write(task, isLast, false));
        } catch (SQLException e) {
            if (e.getCause() instanceof KeySpaceException cause && cause.kind() != FailureKind.REFUSED) {
                // An election is no failure of the place.
                throw cause;
            }
            return task.state.failed(e.getMessage());
        } catch (RuntimeException | Error e) {
            return task.state.failed(e.toString());
        }
    }

    /** Returns null if the log cannot continue. */
    private LogState write(Task task, boolean isLast, boolean isFrozen) throws IOException, SQLException {
        passphrase = passphrase == null ? Passphrase.ofProcess() : passphrase;
        AllowedPlaces.check(host.keySpace(), task.schedule.place(), host::allowedPlaces);
        BackupSchedule next = task.isFormer ? source.schedule() : null;
        if (next != null && BackupPaths.isSame(next.directory(), task.schedule.place())) {
            return null;
        }
        boolean continues = !lastName.isEmpty() && lastName.equals(task.state.lastName());
        RunHistory history = new RunHistory(task.schedule.place(), continues ? lastName : "");
        if (source.ownership(isFrozen).require(history, !task.isFormer).identity() != task.state.identity()) {
            return null;
        }
        try (LogAppend append = new LogAppend(source, passphrase, history, isLast)) {
            // A database that still exists was not dropped before the end of the file.
            // The same holds for a move, whose mark must follow the last file in the former place.
            Task now = source.transactions().read(this::task);
            if (now == null || now.isFormer != task.isFormer) {
                return task.state;
            }
            long silentMs = continues && !isLast ? BackupSchedule.MAX_SILENCE_MS : 0;
            return append.run(task.state, silentMs, closed::isReleased);
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.NO_HISTORY) {
                throw e;
            }
            LOG.warn(
                    "The log of the database {} has a gap, and begins again with a full backup: {}",
                    source.name(),
                    e.getMessage());
            return null;
        }
    }

    /** Returns false if another process was faster, or the schedule has changed. */
    private boolean record(Task task, LogState next) {
        return 0
                < source.transactions().run(transaction -> {
                    Task current = task(transaction);
                    if (current == null || current.isFormer != task.isFormer || !current.state.equals(task.state)) {
                        return 0;
                    }
                    if (next == null) {
                        transaction.makesRoom();
                        transaction.delete(CatalogKeys.backupLogState(source.id()));
                    } else {
                        next.store(transaction, task.key(source.id()));
                    }
                    return 1;
                });
    }

    void close() {
        closed.release();
    }
}
