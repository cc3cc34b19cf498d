package org.flotilladb.server.node.access;

import com.google.protobuf.ByteString;
import java.util.List;
import org.flotilladb.base.KeyRun;
import org.flotilladb.driver.keyspace.KeyScope;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Claim;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.EarlyRead;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.LockKeysRequest;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.ReadNewestRequest;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.ScanRequest;

/**
 * The rights of an administrator of one database: to read and write its keys, and to read the names of databases and the settings of the
 * cluster. Requests that are not listed here are for nodes and administrators of the cluster. Immutable.
 */
final class DatabaseRights implements AccessRights {
    private final String database;
    private final List<ByteString> prefixes;
    private final List<ByteString> readable;
    private final String refusal;

    DatabaseRights(String database, KeyScope scope) {
        this.database = database;
        this.prefixes = scope.own().stream().map(ByteString::copyFrom).toList();
        this.readable = scope.readable().stream().map(ByteString::copyFrom).toList();
        this.refusal = scope.refusal();
    }

    @Override
    public String rejectionReason(Envelope request) {
        boolean permitted = switch (request.getBodyCase()) {
            case STATUS_REQUEST -> true;
            case REGION_REQUEST -> permits(request.getRegionRequest());
            case PLACEMENT_REQUEST ->
                switch (request.getPlacementRequest().getCommandCase()) {
                    case TIMESTAMP ->
                        !request.getPlacementRequest().getTimestamp().hasSequence()
                                || contains(request.getPlacementRequest()
                                        .getTimestamp()
                                        .getSequence()
                                        .getKey());
                    case LOCATE,
                            RAISE_CATALOG_EPOCH,
                            CLUSTER_INFO,
                            LIST_STORES,
                            LIST_REGIONS,
                            FIND_REGION,
                            LIST_OPERATORS,
                            ANNOUNCE,
                            RENEW_LEASE,
                            CONFIRM_GUARDS -> true;
                    case JUDGE_LOCKS ->
                        !request.getPlacementRequest().getJudgeLocks().getRevokes();
                    case AUDIT ->
                        request.getPlacementRequest().getAudit().getDatabase().equals(database);
                    case INQUIRY ->
                        contains(request.getPlacementRequest().getInquiry().getDatabase());
                    case LIST_WAITS ->
                        containsAll(request.getPlacementRequest().getListWaits().getPrefixesList());
                    case HISTORY ->
                        !request.getPlacementRequest().getHistory().hasHold()
                                || contains(request.getPlacementRequest()
                                        .getHistory()
                                        .getHold()
                                        .getKey());
                    case SPLIT_AT ->
                        contains(request.getPlacementRequest().getSplitAt().getKey());
                    default -> false;
                };
            default -> false;
        };
        return permitted ? null : refusal;
    }

    private boolean permits(RegionRequest request) {
        if (!request.getLate().getReadsList().stream().allMatch(this::canRead)) {
            return false;
        }
        return switch (request.getCommandCase()) {
            case CONFIRM -> true;
            case GET -> canRead(request.getGet().getKey());
            case BATCH_GET ->
                request.getBatchGet().getKeysList().stream().allMatch(this::canRead)
                        && request.getBatchGet().getOtherKeysList().stream().allMatch(this::canRead);
            case SCAN ->
                canRead(request.getScan())
                        && (!request.hasReferences()
                                || contains(request.getReferences().getKeyPrefix()));
            case CHANGES -> request.getChanges().getRangesList().stream().allMatch(this::canRead);
            case READ_NEWEST -> canRead(request.getReadNewest());
            case PREWRITE -> permits(request.getPrewrite());
            case COMMIT -> permits(request.getCommit());
            case ROLLBACK -> containsAll(request.getRollback().getKeysList());
            case CHECK_STATUS -> contains(request.getCheckStatus().getPrimary());
            // Without keys, these requests concern one transaction, which the client identifies by its start.
            case RESOLVE_LOCK -> containsAll(request.getResolveLock().getKeysList());
            case UNLOCK_KEYS -> containsAll(request.getUnlockKeys().getKeysList());
            case LOCK_KEYS -> permits(request.getLockKeys());
            case HEARTBEAT -> contains(request.getHeartbeat().getPrimary());
            case VALIDATE -> request.getValidate().getReadsList().stream().allMatch(this::canRead);
            case LIST_LOCKS ->
                contains(
                        request.getListLocks().getStart(),
                        request.getListLocks().getEnd());
            case RAISE_FENCE -> contains(request.getRaiseFence().getFence().getPrefix());
            default -> false;
        };
    }

    private boolean canRead(ByteString key) {
        return readable.stream().anyMatch(key::startsWith);
    }

    private boolean canRead(EarlyRead read) {
        return read.getEnd().isEmpty() ? canRead(read.getStart()) : contains(read.getStart(), read.getEnd());
    }

    private boolean canRead(ScanRequest scan) {
        return canRead(scan.getStart(), scan.getEnd());
    }

    private boolean canRead(ReadRange range) {
        return canRead(range.getStart(), range.getEnd());
    }

    private boolean canRead(ByteString start, ByteString end) {
        return readable.stream().anyMatch(prefix -> isWithin(prefix, start, end));
    }

    private boolean canRead(ReadNewestRequest request) {
        return request.getKeysList().stream().allMatch(this::canRead)
                && (!request.hasScan() || canRead(request.getScan()))
                && (!request.hasReferences() || contains(request.getReferences().getKeyPrefix()))
                && (request.getBeside().isEmpty() || canRead(request.getBeside()));
    }

    private boolean permits(PrewriteRequest request) {
        return contains(request.getPrimary())
                && containsAll(request.getSecondariesList())
                && request.getMutationsList().stream().allMatch(this::contains)
                && request.getReadsList().stream().allMatch(this::canRead);
    }

    private boolean contains(Mutation mutation) {
        return switch (mutation.getKind()) {
            case DROP_RANGE -> contains(mutation.getKey(), mutation.getValue());
            case RUN -> containsRun(mutation);
            default -> contains(mutation.getKey());
        };
    }

    private boolean containsRun(Mutation run) {
        try {
            ByteString last = ByteString.copyFrom(KeyRun.checkedLastKey(
                    run.getValue().toByteArray(), run.getKey().toByteArray()));
            return containsSpan(List.of(run.getKey(), last));
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    private boolean permits(CommitRequest request) {
        return request.getIsRun() ? containsSpan(request.getKeysList()) : containsAll(request.getKeysList());
    }

    /** Also the keys between these. */
    private boolean containsSpan(List<ByteString> keys) {
        return prefixes.stream().anyMatch(prefix -> keys.stream().allMatch(key -> key.startsWith(prefix)));
    }

    private boolean permits(LockKeysRequest request) {
        Claim claim = request.getClaim();
        return containsAll(request.getKeysList())
                && (claim.getStart().isEmpty() || contains(claim.getStart(), claim.getEnd()))
                && (claim.getRowPrefix().isEmpty() || contains(claim.getRowPrefix()))
                && (request.getPrimary().isEmpty() || contains(request.getPrimary()));
    }

    private boolean containsAll(List<ByteString> keys) {
        return keys.stream().allMatch(this::contains);
    }

    private boolean contains(ByteString key) {
        return prefixes.stream().anyMatch(key::startsWith);
    }

    private boolean contains(ByteString start, ByteString end) {
        return prefixes.stream().anyMatch(prefix -> isWithin(prefix, start, end));
    }

    /** Whether all keys of {@code [start, end)} have the prefix. */
    private static boolean isWithin(ByteString prefix, ByteString start, ByteString end) {
        return start.startsWith(prefix) && (end.startsWith(prefix) || end.equals(after(prefix)));
    }

    /** The first key above all keys with the prefix, whose last byte is never 0xff. */
    private static ByteString after(ByteString prefix) {
        int last = prefix.size() - 1;
        return prefix.substring(0, last).concat(ByteString.copyFrom(new byte[] {(byte) (prefix.byteAt(last) + 1)}));
    }
}
