package org.flotilladb.region.store.common;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.CorruptPeer;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.Region;
import org.flotilladb.proto.SnapshotInstall;
import org.flotilladb.proto.Tombstone;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * Where a Store keeps the rows and the metadata of a Region: its record, a tombstone, a snapshot that is being
 * installed, and the mark of a corrupt peer.
 */
public final class RegionData {
    /** The column families with rows, in the order in which snapshots send them. */
    public static final List<Family> ROWS = List.of(Family.LOCK, Family.WRITE, Family.ROLLBACK, Family.DEFAULT);

    private static final byte[] NO_KEY = {};
    /** Greater than the key of every row. */
    private static final byte[] LAST_KEY = new byte[64];

    static {
        Arrays.fill(LAST_KEY, (byte) 0xff);
    }

    private RegionData() {}

    public static byte[] key(char kind, long regionId) {
        return ByteBuffer.allocate(9).put((byte) kind).putLong(regionId).array();
    }

    /** The key of a Region's record. */
    public static byte[] regionKey(long regionId) {
        return key('r', regionId);
    }

    /** Whether a column family contains rows. */
    public static boolean isRows(org.flotilladb.proto.Family family) {
        return switch (family) {
            case FAMILY_LOCK, FAMILY_WRITE, FAMILY_ROLLBACK, FAMILY_DEFAULT -> true;
            case FAMILY_META, UNRECOGNIZED -> false;
        };
    }

    // ---- rows ---------------------------------------------------------------------------------------------------

    public static byte[] lower(Region region) {
        return MvccKeys.lowerBound(region.getStart().toByteArray());
    }

    /** Null means no bound. */
    public static byte[] upper(Region region) {
        return MvccKeys.upperBound(region.getEnd().toByteArray());
    }

    public static ByteString afterAllRows() {
        return ByteString.copyFrom(LAST_KEY);
    }

    /** Deletes all rows of a Region's range. */
    public static void delete(KvBatch batch, Region region) {
        delete(batch, lower(region), upper(region));
    }

    /** Deletes all rows of a range of user keys; an empty end means no bound. */
    public static void delete(KvBatch batch, ReadRange range) {
        delete(
                batch,
                MvccKeys.lowerBound(range.getStart().toByteArray()),
                MvccKeys.upperBound(range.getEnd().toByteArray()));
    }

    private static void delete(KvBatch batch, byte[] lower, byte[] upper) {
        for (Family family : ROWS) {
            batch.deleteRange(family, lower == null ? NO_KEY : lower, upper == null ? LAST_KEY : upper);
        }
    }

    /** Whether a Region's range contains any row, readable or not. */
    public static boolean hasRows(KvReader data, Region region) {
        return hasRows(data, lower(region), upper(region));
    }

    /** Like {@link #hasRows(KvReader, Region)}, for a range of user keys; an empty end means no bound. */
    public static boolean hasRows(KvReader data, ReadRange range) {
        return hasRows(
                data,
                MvccKeys.lowerBound(range.getStart().toByteArray()),
                MvccKeys.upperBound(range.getEnd().toByteArray()));
    }

    private static boolean hasRows(KvReader data, byte[] lower, byte[] upper) {
        try {
            for (Family family : ROWS) {
                if (data.first(family, lower == null ? NO_KEY : lower, upper) != null) {
                    return true;
                }
            }
            return false;
        } catch (StorageException e) {
            if (e.kind() != StorageException.Kind.DAMAGED_ROWS) {
                throw e;
            }
            return true;
        }
    }

    /** Whether a key is in the range of a Region. */
    public static boolean contains(Region region, byte[] key) {
        return Arrays.compareUnsigned(region.getStart().toByteArray(), key) <= 0
                && (region.getEnd().isEmpty()
                        || Arrays.compareUnsigned(key, region.getEnd().toByteArray()) < 0);
    }

    public static boolean overlap(Region one, Region other) {
        return startsBeforeEnd(one, other) && startsBeforeEnd(other, one);
    }

    private static boolean startsBeforeEnd(Region one, Region other) {
        return other.getEnd().isEmpty()
                || Arrays.compareUnsigned(
                                one.getStart().toByteArray(), other.getEnd().toByteArray())
                        < 0;
    }

    // ---- metadata -----------------------------------------------------------------------------------------------

    /** The records of all Regions. */
    public static List<Region> regions(KvReader data) {
        return all(data, 'r', Region.parser());
    }

    /** Snapshots whose installation was interrupted when the Store stopped. */
    public static List<SnapshotInstall> installs(KvReader data) {
        return all(data, 'i', SnapshotInstall.parser());
    }

    /** The tombstone of a Region's peer, or null. */
    public static Tombstone tombstone(KvReader data, long regionId) {
        byte[] value = data.get(Family.META, key('t', regionId));
        return value == null ? null : parse(value, Tombstone.parser());
    }

    /** @param index of the committed entry that removed the peer, or 0 if it is unknown */
    public static Tombstone.Builder newTombstone(long peerId, Region without, long index, long term) {
        return Tombstone.newBuilder()
                .setPeerId(peerId)
                .setConfVersion(without.getEpoch().getConfVersion())
                .setIndex(index)
                .setTerm(term);
    }

    /** Replaces a peer's record, and its mark as corrupt, with a tombstone. */
    static void bury(KvBatch batch, long regionId, Tombstone tombstone) {
        batch.delete(Family.META, key('r', regionId));
        batch.delete(Family.META, key('c', regionId));
        RaftGroup.deleteApplied(batch, regionId);
        batch.put(Family.META, key('t', regionId), tombstone.toByteArray());
    }

    /** Writes the tombstone of a peer whose Region was merged into another one. */
    public static void buryMerged(KvBatch batch, Region source, long peerId) {
        bury(
                batch,
                source.getId(),
                newTombstone(peerId, source, 0, 0)
                        .setRegion(source)
                        .setMerged(true)
                        .build());
    }

    /** Removes a peer with all its rows and leaves a tombstone. */
    public static void remove(KvBatch batch, Region region, Tombstone tombstone, FailPoints failPoints) {
        bury(batch, region.getId(), tombstone);
        if (failPoints.hit("tombstone-forgotten")) {
            batch.delete(Family.META, key('t', region.getId()));
        }
        if (region.getPeersCount() > 0 && !failPoints.hit("removed-data-left")) {
            delete(batch, region);
        }
    }

    /** The mark that this Store's peer of a Region is corrupt, or null. */
    public static CorruptPeer corrupt(KvReader data, long regionId) {
        byte[] value = data.get(Family.META, key('c', regionId));
        return value == null ? null : parse(value, CorruptPeer.parser());
    }

    private static <T> List<T> all(KvReader data, char kind, Parser<T> parser) {
        List<T> result = new ArrayList<>();
        byte[] lower = {(byte) kind};
        byte[] upper = {(byte) (kind + 1)};
        try (KvCursor cursor = data.cursor(Family.META, lower, upper)) {
            for (boolean more = cursor.seek(lower); more; more = cursor.next()) {
                result.add(parse(cursor.value(), parser));
            }
        }
        return result;
    }

    private static <T> T parse(byte[] value, Parser<T> parser) {
        try {
            return parser.parseFrom(value);
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, "a Region's record is damaged", e);
        }
    }
}
