package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.RemoteReadReason;
import org.flotilladb.engine.keyspace.StatementTransaction.ClaimRange;

/** The base of transactions that do not run on Regions. It has none of the shortcuts, so its callers take their usual way. */
public abstract class PlainTransaction implements StatementTransaction {

    @Override
    public boolean readNewest(byte[] key, boolean steady) {
        return false;
    }

    @Override
    public RemoteReadReason whyNotNewest() {
        return RemoteReadReason.NO_NODE;
    }

    @Override
    public boolean readNewestRemotely(byte[] beside) {
        return false;
    }

    @Override
    public byte[] besideNewest() {
        return null;
    }

    @Override
    public void endNewest() {}

    @Override
    public String describeReads(byte[] key) {
        return null;
    }

    @Override
    public boolean canEvaluate(byte[] start, byte[] end) {
        return false;
    }

    @Override
    public ResultCursor evaluate(byte[] start, byte[] end, byte[] program, int limitHint) {
        throw new UnsupportedOperationException("this key space runs no programs");
    }

    @Override
    public KeyCursor scanReferences(byte[] start, byte[] end, byte[] keyPrefix, int limitHint) {
        return scan(start, end, false, limitHint);
    }

    @Override
    public void makesRoom() {}

    @Override
    public void changesCatalog() {}

    @Override
    public boolean hasPlanned(byte[] prefix) {
        return false;
    }

    @Override
    public byte[] lockForUpdate(byte[] key, long waitMs) {
        return lock(key, waitMs);
    }

    @Override
    public void secureLocks() {}

    @Override
    public void joinApplication() {}

    @Override
    public Runnable rollbackUnnoticed() {
        rollback();
        return () -> {};
    }

    @Override
    public LockedValue lockIfPresent(byte[] key, long waitMs) {
        return null;
    }

    @Override
    public boolean lockNewLater(List<byte[]> keys) {
        return false;
    }

    @Override
    public List<byte[]> prefetch(List<byte[]> keys) {
        return List.of();
    }

    @Override
    public void deferTimestamp(boolean readsEarly) {}

    @Override
    public void confirm() {}

    @Override
    public boolean confirmBySelectedRow(BooleanSupplier isCatalogNewest) {
        return false;
    }

    @Override
    public boolean dropUnconfirmed() {
        return false;
    }

    @Override
    public void measureWith(StatementWaits waits) {}

    @Override
    public long startTs() {
        return 0;
    }

    @Override
    public long commitTs() {
        return 0;
    }

    @Override
    public int commitPercent() {
        return -1;
    }

    @Override
    public List<byte[]> lockedKeys() {
        return List.of();
    }

    @Override
    public boolean skipsLock() {
        return false;
    }

    @Override
    public void countOtherMemory(long bytes) {}

    @Override
    public boolean isTooLargeToLock() {
        return false;
    }

    @Override
    public Footprint footprint() {
        return null;
    }

    @Override
    public void keepSnapshot(TransactionMode.Isolation isolation) {
        throw new UnsupportedOperationException("this key space cannot change the isolation of a transaction");
    }

    @Override
    public boolean canClaim() {
        return false;
    }

    @Override
    public KeyCursor claim(List<byte[]> keys, int count, boolean isForUpdate) {
        throw new UnsupportedOperationException("this key space claims no rows");
    }

    @Override
    public KeyCursor claim(ClaimRange range, int count, boolean isForUpdate) {
        return null;
    }

    @Override
    public void rest(BooleanSupplier isReading) {}

    @Override
    public void wake() {}
}
