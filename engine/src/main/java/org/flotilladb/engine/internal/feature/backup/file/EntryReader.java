package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Reads the keys and deletions of one file in key order. It reads a value only on request, so a merge of many files holds one large value
 * at most. Used by one thread.
 */
final class EntryReader implements Closeable {
    /** Above the size of any request to a Store. */
    private static final int MAX_ENTRY_BYTES = 1 << 27;

    private final BlockReader in;
    private final boolean isOfLog;
    private final int age;
    private final long upToTs;
    private byte[] key = {};
    private boolean isDeletion;
    private int unreadBytes;

    /** Negative for a dropped range; 0 in a backup. */
    private long signedTs;

    /** @param age the number of newer files in the merge */
    EntryReader(BackupFile file, BlockCipher cipher, int age, long upToTs) throws IOException {
        this.upToTs = upToTs;
        this.in = new BlockReader(file, cipher);
        this.isOfLog = file.header().isOfLog();
        this.age = age;
    }

    boolean next() throws IOException {
        while (readEntry()) {
            if (commitTs() <= upToTs) {
                return true;
            }
        }
        return false;
    }

    private boolean readEntry() throws IOException {
        in.read(null, 0, unreadBytes);
        unreadBytes = 0;
        if (!in.hasMore()) {
            return false;
        }
        int sharedBytes = in.readNumber();
        int ownBytes = in.readNumber();
        int valueCode = in.readNumber();
        if (sharedBytes > key.length || ownBytes > MAX_ENTRY_BYTES || valueCode > MAX_ENTRY_BYTES) {
            throw in.damaged();
        }
        key = Arrays.copyOf(key, sharedBytes + ownBytes);
        in.read(key, sharedBytes, ownBytes);
        if (isOfLog) {
            byte[] timestamp = new byte[Long.BYTES];
            in.read(timestamp, 0, Long.BYTES);
            signedTs = ByteBuffer.wrap(timestamp).getLong();
        }
        isDeletion = valueCode == 0;
        unreadBytes = isDeletion ? 0 : valueCode - 1;
        return true;
    }

    byte[] key() {
        return key;
    }

    boolean isDeletion() {
        return isDeletion;
    }

    long commitTs() {
        return Math.abs(signedTs);
    }

    boolean dropsRange() {
        return signedTs < 0;
    }

    /** Called once for an entry at most. */
    byte[] readValue() throws IOException {
        byte[] value = new byte[unreadBytes];
        in.read(value, 0, value.length);
        unreadBytes = 0;
        return value;
    }

    /** Orders by the current key. The newest file is first among equal keys. */
    static int compare(EntryReader a, EntryReader b) {
        int order = Arrays.compareUnsigned(a.key, b.key);
        return order != 0 ? order : Integer.compare(a.age, b.age);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
