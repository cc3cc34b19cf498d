package org.flotilladb.region.store.txn;

import com.google.protobuf.ByteString;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.proto.CommitRequest;
import org.flotilladb.proto.CommitResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.SortedRuns;

/**
 * The second phase of a sorted run: a file of versions replaces all locks of its span. See "Runs in two phases" in
 * docs/internals/transactions.md. Used by the loop alone.
 */
final class RunCommit {
    private RunCommit() {}

    static void run(RegionTransactions txn, CommandLog log, StoreResources store, PendingCommand command) {
        CommitRequest request = command.request.getCommit();
        if (request.getKeysCount() != 2 || store.data().isInMemory()) {
            CommitsWithFiles.refuse(command, "a run needs two keys, and a Store with files");
            return;
        }
        byte[] first = request.getKeys(0).toByteArray();
        byte[] last = request.getKeys(1).toByteArray();
        if (command.rejectOutside(txn.region(), first) || command.rejectOutside(txn.region(), last)) {
            return;
        }
        byte[] latched = store.failPoints().hit("parts-end-over-latches") ? null : txn.latches.firstFrom(first);
        if (Arrays.compareUnsigned(first, last) > 0 || isUpTo(latched, last)) {
            CommitsWithFiles.refuse(command, "the span of the run is empty or latched");
            return;
        }
        List<LatchedKey> span = List.of(LatchedKey.span(first, last));
        txn.latches.acquire(span, new KeyLatches.Hold(request.getStartTs(), KeyLatches.INVISIBLE));
        SortedRun run = SortedRuns.of(first, last, ByteString.EMPTY, request.getStartTs(), request.getCommitTs());
        txn.withFiles.add(
                command,
                span,
                KeyLatches.INVISIBLE,
                () -> SortedRuns.endingLocks(run, store.data(), store.failPoints()),
                withFiles -> {
                    // The copy of a row lock is written without a latch, and the entry would delete it.
                    if (isUpTo(txn.memoryLocks.firstFrom(first), last)) {
                        return CommitsWithFiles.refuse(command, "the span of the run has a row lock");
                    }
                    MvccCommands.Writes writes = new MvccCommands.Writes();
                    writes.runs().add(withFiles);
                    RegionResponse done = RegionResponse.newBuilder()
                            .setCommit(CommitResponse.newBuilder().setCommitTs(request.getCommitTs()))
                            .build();
                    log.propose(command, writes, false, request.getStartTs(), span, done);
                    return true;
                });
    }

    private static boolean isUpTo(byte[] key, byte[] last) {
        return key != null && Arrays.compareUnsigned(key, last) <= 0;
    }
}
