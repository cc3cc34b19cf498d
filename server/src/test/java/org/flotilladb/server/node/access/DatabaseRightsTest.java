package org.flotilladb.server.node.access;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.Map;
import org.flotilladb.base.KeyRun;
import org.flotilladb.driver.keyspace.KeyScope;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.BatchGetRequest;
import org.flotilladb.proto.ConfirmRequest;
import org.flotilladb.proto.EarlyRead;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.ReadNewestRequest;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RowReferences;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.server.node.EmbeddedNodes;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Scans with programs or references, and async commits, use only the keys of the user's database. */
@Timeout(300)
class DatabaseRightsTest {
    private static final ByteString FOREIGN = ByteString.copyFromUtf8("other");

    @Test
    void pushdownStaysInTheDatabase() throws Exception {
        DatabaseUsers users = usersOfNewDatabase();
        DatabaseRights rights = new DatabaseRights("shop", KeyScope.of("shop", users));
        ByteString own = ByteString.copyFrom(users.keyPrefixes().get(0));

        assertTrue(permits(rights, scan(own).setRowProgram(FOREIGN)));
        assertFalse(permits(rights, scan(FOREIGN).setRowProgram(FOREIGN)));
        assertTrue(permits(rights, scan(own).setReferences(references(own))));
        assertFalse(permits(rights, scan(own).setReferences(references(FOREIGN))));
        assertFalse(permits(rights, scan(own).setReferences(references(ByteString.EMPTY))));
        ReadNewestRequest.Builder newest =
                ReadNewestRequest.newBuilder().setScan(scan(own).getScan());
        assertTrue(permits(rights, RegionRequest.newBuilder().setReadNewest(newest.setReferences(references(own)))));
        assertFalse(
                permits(rights, RegionRequest.newBuilder().setReadNewest(newest.setReferences(references(FOREIGN)))));
    }

    @Test
    void keysOfOtherRegionsNeedRightsToo() throws Exception {
        DatabaseUsers users = usersOfNewDatabase();
        DatabaseRights rights = new DatabaseRights("shop", KeyScope.of("shop", users));
        ByteString own = ByteString.copyFrom(users.keyPrefixes().get(0));
        BatchGetRequest.Builder get = BatchGetRequest.newBuilder().addKeys(own).addOtherKeys(own);
        assertTrue(permits(rights, RegionRequest.newBuilder().setBatchGet(get)));
        assertFalse(permits(rights, RegionRequest.newBuilder().setBatchGet(get.addOtherKeys(FOREIGN))));
    }

    @Test
    void changesNeedRightsInEachRange() throws Exception {
        DatabaseUsers users = usersOfNewDatabase();
        DatabaseRights rights = new DatabaseRights("shop", KeyScope.of("shop", users));
        ByteString own = ByteString.copyFrom(users.keyPrefixes().get(0));
        RegionRequest.Builder request = RegionRequest.newBuilder();
        request.getChangesBuilder().addRangesBuilder().setStart(own).setEnd(own.concat(FOREIGN));
        assertTrue(permits(rights, request));
        request.getChangesBuilder().addRangesBuilder().setStart(FOREIGN).setEnd(FOREIGN.concat(FOREIGN));
        assertFalse(permits(rights, request));
    }

    @Test
    void earlyReadsNeedRightsToo() throws Exception {
        DatabaseUsers users = usersOfNewDatabase();
        DatabaseRights rights = new DatabaseRights("shop", KeyScope.of("shop", users));
        ByteString own = ByteString.copyFrom(users.keyPrefixes().get(0));
        RegionRequest.Builder request = RegionRequest.newBuilder().setConfirm(ConfirmRequest.getDefaultInstance());
        EarlyRead.Builder read = request.getLateBuilder().addReadsBuilder().setStart(own);
        assertTrue(permits(rights, request));
        read.setEnd(own.concat(FOREIGN));
        assertTrue(permits(rights, request));
        read.setEnd(FOREIGN);
        assertFalse(permits(rights, request));
        read.setStart(FOREIGN).clearEnd();
        assertFalse(permits(rights, request));
    }

    @Test
    void asyncCommitNamesOnlyKeysOfTheDatabase() throws Exception {
        DatabaseUsers users = usersOfNewDatabase();
        DatabaseRights rights = new DatabaseRights("shop", KeyScope.of("shop", users));
        ByteString own = ByteString.copyFrom(users.keyPrefixes().get(0));
        assertTrue(permits(rights, asyncPrewrite(own, own.concat(FOREIGN))));
        assertFalse(permits(rights, asyncPrewrite(own, FOREIGN)));
    }

    @Test
    void sortedRunEndsInItsDatabase() throws Exception {
        DatabaseUsers users = usersOfNewDatabase();
        DatabaseRights rights = new DatabaseRights("shop", KeyScope.of("shop", users));
        ByteString own = ByteString.copyFrom(users.keyPrefixes().get(0));
        assertTrue(permits(rights, run(own, own, own.concat(FOREIGN))));
        assertFalse(permits(rights, run(own, own, ByteString.copyFrom(new byte[] {-1}))));
        assertFalse(permits(rights, run(own, ByteString.copyFrom(new byte[] {0}), own)));

        RegionRequest.Builder commit = RegionRequest.newBuilder();
        users.keyPrefixes().stream()
                .limit(2)
                .forEach(prefix -> commit.getCommitBuilder().addKeys(ByteString.copyFrom(prefix)));
        assertTrue(permits(rights, commit));
        commit.getCommitBuilder().setIsRun(true);
        assertFalse(permits(rights, commit));
    }

    private static RegionRequest.Builder run(ByteString declaredKey, ByteString first, ByteString last) {
        KeyRun run = new KeyRun(0);
        run.add(first.toByteArray(), new byte[1]);
        run.add(last.toByteArray(), new byte[1]);
        RegionRequest.Builder request = RegionRequest.newBuilder();
        request.getPrewriteBuilder()
                .setPrimary(declaredKey)
                .addMutationsBuilder()
                .setKind(MutationKind.RUN)
                .setKey(declaredKey)
                .setValue(ByteString.copyFrom(run.toBytes()));
        return request;
    }

    private static RegionRequest.Builder asyncPrewrite(ByteString primary, ByteString secondary) {
        return RegionRequest.newBuilder()
                .setPrewrite(PrewriteRequest.newBuilder()
                        .setAsyncCommit(true)
                        .setPrimary(primary)
                        .addSecondaries(secondary));
    }

    private static DatabaseUsers usersOfNewDatabase() throws Exception {
        try (KeySpace keySpace = new EmbeddedNodes().openMemory("rights", 1, 0);
                SqlDatabase database = SqlDatabases.open(keySpace, "shop", Map.of())) {
            database.connect("SA", "secret".toCharArray(), Map.of()).close();
            return DatabaseUsers.read(keySpace, "shop", null);
        }
    }

    private static RegionRequest.Builder scan(ByteString prefix) {
        return RegionRequest.newBuilder()
                .setScan(ScanRequest.newBuilder().setStart(prefix).setEnd(prefix.concat(FOREIGN)));
    }

    private static RowReferences references(ByteString prefix) {
        return RowReferences.newBuilder().setKeyPrefix(prefix).setMaxRows(1).build();
    }

    private static boolean permits(DatabaseRights rights, RegionRequest.Builder request) {
        return rights.rejectionReason(
                        Envelope.newBuilder().setRegionRequest(request).build())
                == null;
    }
}
