package org.flotilladb.region.store.txn;

import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ValidateRequest;
import org.flotilladb.proto.ValidateResponse;
import org.flotilladb.proto.WriteConflict;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.KeySpan;
import org.flotilladb.region.store.mvcc.ReadConflictCheck;
import org.flotilladb.region.store.mvcc.ReadConflictCheck.Finding;

/**
 * Checks for the commit of a serializable transaction that its reads still have the same result at the commit
 * timestamp. The check is itself a read at that timestamp: it first raises {@code max_ts}, so that later commits get
 * higher timestamps. Used by the loop alone, on a leader that serves.
 */
final class ReadValidation {
    /** The number of rows that one request may read. The loop executes no other command meanwhile. */
    static final int MAX_STEPS = 8192;

    /** The number of ranges in one request. */
    static final int MAX_RANGES = 4096;

    private final RegionTransactions txn;
    private final StoreResources store;

    ReadValidation(RegionTransactions txn, StoreResources store) {
        this.txn = txn;
        this.store = store;
    }

    /** Rejects a command with too many ranges, or with a range outside this Region. Returns whether it did. */
    boolean rejects(PendingCommand command, List<ReadRange> reads) {
        if (reads.size() > MAX_RANGES) {
            command.answer.accept(
                    RegionErrors.busy("a request may contain " + MAX_RANGES + " read ranges, but has " + reads.size()));
            return true;
        }
        byte[] regionEnd = txn.region().getEnd().toByteArray();
        for (ReadRange read : reads) {
            byte[] start = read.getStart().toByteArray();
            byte[] end = read.getEnd().toByteArray();
            boolean within = regionEnd.length == 0 || (end.length > 0 && Arrays.compareUnsigned(end, regionEnd) <= 0);
            boolean backward = end.length > 0 && Arrays.compareUnsigned(start, end) > 0;
            if (!RegionData.contains(txn.region(), start) || !within || backward) {
                command.answer.accept(RegionErrors.keyNotInRegion(start, txn.region()));
                return true;
            }
        }
        return false;
    }

    /** Validates reads between the two phases of a commit. */
    void validate(PendingCommand command, ValidateRequest request) {
        if (rejects(command, request.getReadsList())) {
            return;
        }
        if (!store.failPoints().hit("validation-max-ts-not-raised")) {
            txn.raiseMaxTs(request.getCommitTs());
        }
        byte[] hiding = hiding(request.getReadsList(), request.getStartTs(), request.getCommitTs());
        if (hiding != null) {
            txn.waitQueue.park(command, hiding, Long.MAX_VALUE);
            return;
        }
        ValidateResponse.Builder answer = ValidateResponse.newBuilder();
        try (KvSnapshot snapshot = store.data().snapshot()) {
            ReadConflictCheck check = check(snapshot, request.getStartTs(), request.getCommitTs(), command.bypass());
            look(check, request, answer);
        }
        boolean latched = answer.hasLocked()
                && txn.latches.holds(answer.getLocked().getKey().toByteArray());
        if (latched) {
            txn.waitQueue.park(command, answer.getLocked().getKey().toByteArray(), Long.MAX_VALUE);
            return;
        }
        command.answer.accept(
                txn.leader.leaseHolds()
                        ? RegionResponse.newBuilder().setValidate(answer).build()
                        : RegionErrors.notReady(
                                "the lease of Region " + txn.region().getId() + " has expired"));
    }

    private ReadConflictCheck check(KvReader reader, long startTs, long commitTs, long[] bypass) {
        long upTo = store.failPoints().hit("validation-at-start") ? startTs : commitTs;
        return new ReadConflictCheck(reader, startTs, upTo, bypass, MAX_STEPS)
                .using(txn.reader().recentVersions());
    }

    /** The poll of a queue has read all its deleted rows. The blocks pass them, and what garbage collection has left of them, in a few steps. */
    private Finding look(ReadConflictCheck check, ReadRange read, long startTs) {
        byte[] end = read.getEnd().toByteArray();
        KeySpan rest = store.data()
                .fromFirstChange(KeySpan.of(read.getStart().toByteArray(), end), Math.max(startTs, read.getReadTs()));
        return rest == null ? Finding.SAME : check.look(rest.start(), end, read.getReadTs());
    }

    private void look(ReadConflictCheck check, ValidateRequest request, ValidateResponse.Builder answer) {
        for (ReadRange read : request.getReadsList()) {
            Finding found = look(check, read, request.getStartTs());
            if (found.locked() != null) {
                answer.setLocked(found.locked());
            } else if (found.conflictKey() != null) {
                answer.setConflict(conflict(found, request.getStartTs()));
            } else if (found.resumeKey() != null) {
                answer.setResumeKey(UnsafeByteOperations.unsafeWrap(found.resumeKey()));
            } else {
                answer.setValidated(answer.getValidated() + 1);
                continue;
            }
            return;
        }
    }

    private static WriteConflict conflict(Finding found, long startTs) {
        return WriteConflict.newBuilder()
                .setKey(UnsafeByteOperations.unsafeWrap(found.conflictKey()))
                .setStartTs(startTs)
                .setConflictCommitTs(found.conflictTs())
                .setReason("a row that the transaction has read was changed")
                .build();
    }

    private byte[] hiding(List<ReadRange> reads, long startTs, long commitTs) {
        if (store.failPoints().hit("validation-latches-unseen")) {
            return null;
        }
        for (ReadRange read : reads) {
            byte[] key = txn.latches.firstHiding(
                    read.getStart().toByteArray(), read.getEnd().toByteArray(), commitTs, startTs);
            if (key != null) {
                return key;
            }
        }
        return null;
    }

    /** The result for a one-phase commit: it waits for a key, is rejected, or continues. */
    record Verdict(byte[] waitsFor, PrewriteResponse refusal) {
        static final Verdict UNCHANGED = new Verdict(null, null);
    }

    /**
     * Validates the reads of a one-phase commit, after its latches are acquired and its commit timestamp is chosen.
     *
     * <p>This raises {@code max_ts} only to the timestamp below, because the Placement Driver may not have allocated
     * the commit timestamp itself. That is sufficient: the next commit in this Region gets the same timestamp or a
     * higher one, comes later in the log, and finds the writes of this one.
     */
    Verdict validate(PrewriteRequest request, long commitTs) {
        if (request.getReadsCount() == 0) {
            return Verdict.UNCHANGED;
        }
        if (!store.failPoints().hit("validation-max-ts-not-raised")) {
            txn.raiseMaxTs(commitTs - 1);
        }
        byte[] hiding = hiding(request.getReadsList(), request.getStartTs(), commitTs);
        if (hiding != null) {
            return new Verdict(hiding, null);
        }
        ReadConflictCheck check = check(store.data(), request.getStartTs(), commitTs, new long[0]);
        for (ReadRange read : request.getReadsList()) {
            Finding found = look(check, read, request.getStartTs());
            if (found.locked() != null) {
                byte[] key = found.locked().getKey().toByteArray();
                return txn.latches.holds(key)
                        ? new Verdict(key, null)
                        : refusal(KeyError.newBuilder().setLocked(found.locked()));
            }
            if (found.conflictKey() != null) {
                return refusal(KeyError.newBuilder().setConflict(conflict(found, request.getStartTs())));
            }
            if (found.resumeKey() != null) {
                // An empty response: the client continues with a two-phase commit.
                return new Verdict(null, PrewriteResponse.getDefaultInstance());
            }
        }
        return Verdict.UNCHANGED;
    }

    private static Verdict refusal(KeyError.Builder error) {
        return new Verdict(null, PrewriteResponse.newBuilder().addErrors(error).build());
    }
}
