package org.flotilladb.region.store.replica;

import com.google.protobuf.InvalidProtocolBufferException;
import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * A log entry that may be committed, but is not visible on this Store. The first reader that needs its keys parses it,
 * so that the loop does not. Thread-safe.
 */
final class UnappliedEntry {
    /** Stands for entries that may change any row. */
    static final UnappliedEntry UNKNOWN = new UnappliedEntry(null);

    /** To wait for a larger entry is about as fast as to parse it. */
    private static final int MAX_PARSED_BYTES = 256 << 10;

    /** Null after the entry was parsed. */
    private byte[] data;

    private NavigableSet<byte[]> keys;

    private UnappliedEntry(byte[] data) {
        this.data = data;
    }

    static UnappliedEntry of(Entry entry) {
        return entry.type() == EntryType.NORMAL && entry.data().length <= MAX_PARSED_BYTES
                ? new UnappliedEntry(entry.data())
                : UNKNOWN;
    }

    /** The keys whose versions or locks the entry writes. Null if it may change any row, or the range of its Region. */
    synchronized NavigableSet<byte[]> keys() {
        if (data != null) {
            keys = parse(data);
            data = null;
        }
        return keys;
    }

    private static NavigableSet<byte[]> parse(byte[] data) {
        try {
            RegionEntry command = RegionEntry.parseFrom(data);
            if (command.getRunsCount() > 0 || (data.length > 0 && !RowApplier.changesOnlyRows(command))) {
                return null;
            }
            NavigableSet<byte[]> written = new TreeSet<>(Arrays::compareUnsigned);
            command.getWritesList()
                    .forEach(
                            write -> written.add(MvccKeys.userKey(write.getKey().toByteArray())));
            return written;
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            // The loop reports the entry when it applies it.
            return null;
        }
    }
}
