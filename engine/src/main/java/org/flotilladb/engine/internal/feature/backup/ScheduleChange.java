package org.flotilladb.engine.internal.feature.backup;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.Passphrase;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** Sets, moves or removes the schedule of a database, in one transaction with its state and its log. Used by one thread. */
final class ScheduleChange {
    private final KeyTransaction transaction;
    private final long id;
    private final BackupSchedule before;
    private final ScheduleState state;
    private final LogState log;

    /** The log that goes on in the former place after the commit, or null. */
    private LogState formerLog;

    private boolean endsLog;
    private boolean endsMove;

    private ScheduleChange(KeyTransaction transaction, long database) {
        this.transaction = transaction;
        this.id = database;
        this.before = BackupSchedule.of(transaction.get(CatalogKeys.backupSchedule(id)));
        this.state = ScheduleState.of(transaction.get(CatalogKeys.backupScheduleState(id)));
        this.log = LogState.find(transaction, id);
    }

    /** @param change receives and returns null for no schedule */
    static void store(BackupSource database, UnaryOperator<BackupSchedule> change) throws SQLException {
        BackupErrors.converted(null, () -> {
            commit(database, change);
            return null;
        });
    }

    /** Like {@link #store}, with the errors of the key space. */
    static void commit(BackupSource database, UnaryOperator<BackupSchedule> change) {
        ScheduleChange[] last = new ScheduleChange[1];
        database.transactions().run(transaction -> {
            last[0] = new ScheduleChange(transaction, database.id());
            if (database.exists(transaction)) {
                last[0].apply(change.apply(last[0].before), database.nowMs().getAsLong());
            }
            return 0;
        });
        last[0].moveHolds(database.transactions().keySpace());
        // Also without a change: an earlier call may have failed after its commit.
        database.transactions().keySpace().raiseCatalogEpoch();
    }

    private void apply(BackupSchedule wanted, long nowMs) {
        boolean encrypts = Passphrase.isGiven() || state.hasEncryptedBackup() || (log != null && log.isEncrypted());
        BackupIntent.change(
                transaction, id, intent -> intent.encrypted(wanted != null && (intent.isEncrypted() || encrypts)));
        byte[] key = CatalogKeys.backupSchedule(id);
        byte[] stored = wanted == null ? null : wanted.toBytes();
        if (Arrays.equals(transaction.get(key), stored)) {
            return;
        }
        BackupSchedule former = BackupSchedule.findFormer(transaction, id);
        boolean leaves = before != null
                && (wanted == null || !wanted.directory().equals(before.directory()))
                && (state.backupMs() != 0 || state.formerPlace().isEmpty());
        // A new schedule begins with a backup, which shows whether it works. One that only changes its numbers must
        // still notice that its place has vanished.
        ScheduleState next = wanted != null && wanted.adjusts(before)
                ? state.retryingNow()
                : ScheduleState.NEW.tidied("", leaves ? before.directory() : state.formerPlace());
        transaction.put(CatalogKeys.backupScheduleState(id), next.toBytes());
        BackupIntent.change(transaction, id, intent -> intent.scheduledAt(nowMs));
        if (stored == null) {
            transaction.delete(key);
        } else {
            transaction.put(key, stored);
        }
        if (before != null && before.hasLog() && (wanted == null || !wanted.continuesLogOf(before))) {
            endLog(wanted);
        }
        if (leaves && wanted != null) {
            transaction.put(CatalogKeys.formerSchedule(id), before.toBytes());
            formerLog = wanted.hasLog() ? log : null;
        } else if (former != null && (wanted == null || wanted.directory().equals(former.directory()))) {
            cancelMove(former, wanted);
        }
    }

    private void endLog(BackupSchedule wanted) {
        if (wanted != null && log != null) {
            log.store(transaction, CatalogKeys.formerLogState(id));
        }
        transaction.delete(CatalogKeys.backupLogState(id));
        endsLog = true;
    }

    /** The log has never left the former place, so a schedule that returns there continues it. */
    private void cancelMove(BackupSchedule former, BackupSchedule wanted) {
        LogState running = LogState.findFormer(transaction, id);
        if (running != null && former.hasLog() && wanted != null && wanted.hasLog()) {
            running.store(transaction, id);
        }
        transaction.delete(CatalogKeys.formerSchedule(id));
        endsMove = true;
    }

    private void moveHolds(KeySpace keySpace) {
        if (formerLog != null) {
            keySpace.history().hold(CatalogKeys.formerLogState(id), formerLog.upToTs());
        }
        if (endsLog) {
            keySpace.releaseHolds(CatalogKeys.backupLogState(id));
        }
        if (endsMove) {
            keySpace.releaseHolds(CatalogKeys.formerLogState(id));
        }
    }
}
