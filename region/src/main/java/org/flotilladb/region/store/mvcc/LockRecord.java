package org.flotilladb.region.store.mvcc;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.MutationKind;

/**
 * A lock in the family LOCK.
 *
 * @param value the value that a PUT will write; null if it is in the family DEFAULT, or for other kinds
 * @param secondaries null unless the lock belongs to an async commit; then the other keys of the transaction on the
 *     primary, and empty on these keys
 * @param owner null unless the lock outlasts its ttl while this process has a lease
 */
public record LockRecord(
        MutationKind kind,
        byte[] primary,
        long startTs,
        long ttlMs,
        long forUpdateTs,
        long minCommitTs,
        byte[] value,
        List<ByteString> secondaries,
        LockOwner owner) {
    private static final int FIXED_BYTES = 2 + 4 * 8 + 4;
    private static final int HAS_VALUE = 1;
    private static final int ASYNC_COMMIT = 2;
    private static final int HAS_OWNER = 4;

    /**
     * The stored form: kind, flags, four timestamps, length of the primary, primary, value. An async commit has the
     * number of secondaries before the value, and each one with its length. An owner precedes both.
     */
    public byte[] encode() {
        int sizeBytes = FIXED_BYTES
                + primary.length
                + (value == null ? 0 : value.length)
                + (owner == null ? 0 : 2 * Long.BYTES);
        if (isAsyncCommit()) {
            sizeBytes += Integer.BYTES;
            for (ByteString key : secondaries) {
                sizeBytes += Integer.BYTES + key.size();
            }
        }
        ByteBuffer bytes = ByteBuffer.allocate(sizeBytes)
                .put((byte) kind.getNumber())
                .put((byte) ((value == null ? 0 : HAS_VALUE)
                        | (isAsyncCommit() ? ASYNC_COMMIT : 0)
                        | (owner == null ? 0 : HAS_OWNER)))
                .putLong(startTs)
                .putLong(ttlMs)
                .putLong(forUpdateTs)
                .putLong(minCommitTs)
                .putInt(primary.length)
                .put(primary);
        if (owner != null) {
            bytes.putLong(owner.getProcess()).putLong(owner.getRenewal());
        }
        if (isAsyncCommit()) {
            bytes.putInt(secondaries.size());
            secondaries.forEach(key -> key.copyTo(bytes.putInt(key.size())));
        }
        if (value != null) {
            bytes.put(value);
        }
        return bytes.array();
    }

    public static LockRecord decode(byte[] bytes) {
        ByteBuffer rest = ByteBuffer.wrap(bytes).position(FIXED_BYTES - Integer.BYTES);
        byte[] primary = new byte[rest.getInt()];
        rest.get(primary);
        LockOwner owner = (bytes[1] & HAS_OWNER) == 0
                ? null
                : LockOwner.newBuilder()
                        .setProcess(rest.getLong())
                        .setRenewal(rest.getLong())
                        .build();
        List<ByteString> secondaries = null;
        if ((bytes[1] & ASYNC_COMMIT) != 0) {
            secondaries = new ArrayList<>();
            for (int left = rest.getInt(); left > 0; left--) {
                secondaries.add(ByteString.copyFrom(rest, rest.getInt()));
            }
        }
        return new LockRecord(
                MutationKind.forNumber(bytes[0]),
                primary,
                MvccKeys.getLong(bytes, 2),
                MvccKeys.getLong(bytes, 10),
                MvccKeys.getLong(bytes, 18),
                MvccKeys.getLong(bytes, 26),
                (bytes[1] & HAS_VALUE) == 0 ? null : Arrays.copyOfRange(bytes, rest.position(), bytes.length),
                secondaries,
                owner);
    }

    /** Whether the transaction is committed as soon as all its keys have their locks. */
    public boolean isAsyncCommit() {
        return secondaries != null;
    }

    /** Whether the commit changes the value that readers see. */
    public boolean changesValue() {
        return kind == MutationKind.PUT
                || kind == MutationKind.DELETE
                || kind == MutationKind.INSERT
                || kind == MutationKind.DROP_RANGE;
    }

    /**
     * Whether a key can have several locks of this kind. Each one is stored under the start timestamp of its
     * transaction.
     */
    public static boolean isShared(MutationKind kind) {
        return kind == MutationKind.SHARED_LOCK;
    }

    /** The version that replaces the lock of a PUT or an INSERT. */
    byte[] putVersion() {
        return value == null ? WriteRecord.largePut(startTs) : WriteRecord.put(startTs, value);
    }

    LockRecord withValue(byte[] newValue) {
        return new LockRecord(kind, primary, startTs, ttlMs, forUpdateTs, minCommitTs, newValue, secondaries, owner);
    }

    LockRecord withMinCommitTs(long newMinCommitTs) {
        return new LockRecord(kind, primary, startTs, ttlMs, forUpdateTs, newMinCommitTs, value, secondaries, owner);
    }

    LockRecord withTtlMs(long newTtlMs) {
        return new LockRecord(kind, primary, startTs, newTtlMs, forUpdateTs, minCommitTs, value, secondaries, owner);
    }

    /** The information with which a client finds the transaction of the lock. */
    public LockInfo info(byte[] key) {
        LockInfo.Builder info = LockInfo.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(key))
                .setPrimary(UnsafeByteOperations.unsafeWrap(primary))
                .setStartTs(startTs)
                .setTtlMs(ttlMs)
                .setMinCommitTs(minCommitTs)
                .setKind(kind)
                .setAsyncCommit(isAsyncCommit());
        return (owner == null ? info : info.setOwner(owner)).build();
    }
}
