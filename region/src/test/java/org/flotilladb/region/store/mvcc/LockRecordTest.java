package org.flotilladb.region.store.mvcc;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.google.protobuf.ByteString;
import java.util.HexFormat;
import java.util.List;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.MutationKind;
import org.junit.jupiter.api.Test;

class LockRecordTest {
    @Test
    void lockOfTwoPhaseCommitKeepsTheFormatOfEarlierReleases() {
        byte[] stored = HexFormat.of()
                .parseHex("0301" + "0000000000000005" + "0000000000000006" + "0000000000000007" + "0000000000000008"
                        + "00000001" + "61" + "7879");
        LockRecord lock = LockRecord.decode(stored);
        assertFalse(lock.isAsyncCommit());
        assertEquals(
                List.of(5L, 6L, 7L, 8L), List.of(lock.startTs(), lock.ttlMs(), lock.forUpdateTs(), lock.minCommitTs()));
        assertArrayEquals(new byte[] {'a'}, lock.primary());
        assertArrayEquals(new byte[] {'x', 'y'}, lock.value());
        assertArrayEquals(stored, lock.encode());
    }

    @Test
    void lockOfAsyncCommitKeepsOwnerSecondariesAndValue() {
        List<ByteString> keys = List.of(ByteString.copyFromUtf8("b"), ByteString.copyFromUtf8("cd"));
        for (List<ByteString> secondaries : List.of(keys, List.<ByteString>of())) {
            for (byte[] value : new byte[][] {null, {}, {1, 2}}) {
                LockOwner owner = value == null
                        ? null
                        : LockOwner.newBuilder().setProcess(-9).setRenewal(10).build();
                LockRecord lock = LockRecord.decode(
                        new LockRecord(MutationKind.PUT, new byte[] {'a'}, 5, 6, 7, 8, value, secondaries, owner)
                                .encode());
                assertEquals(owner, lock.owner());
                assertEquals(secondaries, lock.secondaries());
                assertArrayEquals(value, lock.value());
            }
        }
    }
}
