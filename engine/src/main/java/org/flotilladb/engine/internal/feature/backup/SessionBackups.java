package org.flotilladb.engine.internal.feature.backup;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.engine.internal.definition.MissingClass;
import org.flotilladb.engine.internal.definition.UnloadedDefinition;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.BatchThread;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.slf4j.LoggerFactory;

/** Starts backups for the administrators of a database: from the command line, and from SQL. Used by the thread of the session. */
public final class SessionBackups implements DatabaseBackups {
    private final SqlSession session;

    public SessionBackups(SqlSession session) {
        this.session = session;
    }

    @Override
    public BackupInfo take(String target, boolean full, int threads, BackupListener listener) throws SQLException {
        String user = session.execute(null, h2 -> H2Sessions.of(h2).getUser().getName());
        BackupInfo info =
                session.execute(null, h2 -> job(H2Sessions.of(h2), listener)).run(user, target, full, threads);
        return session.execute(null, h2 -> checkUsable(info, H2Sessions.of(h2)));
    }

    /** {@code FLOTILLA_BACKUP(target)}, to which the driver translates {@code BACKUP TO target}. */
    public static String backup(Connection connection, String target) throws SQLException {
        return backup(connection, target, false);
    }

    /** {@code FLOTILLA_BACKUP(target, full)}. Returns a message. The backup lacks the changes of the open transaction. */
    public static String backup(Connection connection, String target, boolean full) throws SQLException {
        SessionLocal local = H2Sessions.of(connection);
        // Another client could have stored this call in a view, and would then choose a file of this process.
        CatalogMirror.of(local).owner().guard().checkAllowed("BACKUP");
        StringBuilder message = new StringBuilder();
        BackupListener listener = new BackupListener() {
            @Override
            public void progress(String phase, long doneKeys, long totalKeys, long doneBytes) {
                local.checkCanceled();
                Progress.tell(() -> phase + ": " + Progress.counted(doneKeys, "key", "keys"));
            }

            @Override
            public void note(String note) {
                message.append(note).append(' ');
            }
        };
        BackupInfo info =
                checkUsable(job(local, listener).run(local.getUser().getName(), target, full, DEFAULT_THREADS), local);
        return message + "Wrote " + info.file() + ": " + info.summary() + ".";
    }

    /** A backup copies keys, so it lacks nothing. But a restore would give the user a database that does not load. */
    private static BackupInfo checkUsable(BackupInfo info, SessionLocal local) throws SQLException {
        List<UnloadedDefinition> unloaded = CatalogMirror.of(local).catalog().unloaded();
        if (unloaded.isEmpty()) {
            return info;
        }
        throw SqlErrorConverter.convert(BackupErrors.refused("The backup " + info.file()
                        + " has all definitions and rows, but some do not load; FLOTILLA_CHECK() lists them. "
                        + unloaded.get(0).message()))
                .getSQLException();
    }

    private static BackupJob job(SessionLocal local, BackupListener listener) throws SQLException {
        try {
            BatchThread.checkAdmin(local);
            CatalogMirror mirror = CatalogMirror.of(local);
            for (MissingClass missing : mirror.catalog().missingClasses()) {
                // BACKUP TO has no result that could show the note.
                LoggerFactory.getLogger(SessionBackups.class).warn(missing.message());
                listener.note(missing.message());
            }
            return new BackupJob(BackupSource.of(mirror.owner()), estimateKeys(local), listener);
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    /** Estimates the number of rows and index entries from the planner's statistics. */
    private static long estimateKeys(SessionLocal local) {
        long keys = 0;
        for (KeySpaceTable table : KeySpaceTable.all(local)) {
            long indexes = table.getIndexes().stream()
                    .filter(EntryIndex.class::isInstance)
                    .count();
            keys += table.getRowCountApproximation(local) * (1 + indexes);
        }
        return keys;
    }
}
