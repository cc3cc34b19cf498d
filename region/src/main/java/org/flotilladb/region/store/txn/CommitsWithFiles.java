package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.flotilladb.proto.CommitResponse;
import org.flotilladb.proto.KeyError;
import org.flotilladb.proto.PrewriteResponse;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.store.common.RunThreads;
import org.flotilladb.region.store.common.StoreResources;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commands of commits that have their latches, and wait for the files of their run before they are proposed. See
 * "Runs as files" in docs/internals/stores.md. Used by the loop alone.
 */
final class CommitsWithFiles {
    private static final Logger LOG = LoggerFactory.getLogger(CommitsWithFiles.class);

    /** A file costs some fsyncs, and stays open. A write batch of this size occupies the loop for about 20 ms. */
    private static final int MIN_BYTES = 256 << 10;

    private record Waiting(
            PendingCommand command,
            List<LatchedKey> keys,
            long commitTs,
            CompletableFuture<SortedRun> files,
            Proposer proposer) {}

    /** The last steps of a commit. */
    interface Proposer {
        /** Returns false if the command waits or has its response, in place of a proposal. */
        boolean propose(SortedRun withFiles);
    }

    private final RegionTransactions txn;
    private final StoreResources store;
    private final RunThreads threads;
    private final Consumer<PendingCommand> admit;
    private final List<Waiting> waiting = new ArrayList<>(0);

    /** @param admit checks a command like a new one, and then executes it */
    CommitsWithFiles(RegionTransactions txn, StoreResources store, RunThreads threads, Consumer<PendingCommand> admit) {
        this.txn = txn;
        this.store = store;
        this.threads = threads;
        this.admit = admit;
    }

    boolean suits(SortedRun run) {
        return !store.data().isInMemory()
                && (run.getRows().size() >= MIN_BYTES || store.failPoints().hit("each-commit-is-bulk"));
    }

    /**
     * Takes the latches over, until the proposer has them.
     *
     * @param commitTs that of a one-phase commit, otherwise {@link KeyLatches#INVISIBLE}
     * @param writer returns the run with its files, or null to refuse it. It runs outside the loop
     */
    void add(
            PendingCommand command,
            List<LatchedKey> keys,
            long commitTs,
            Supplier<SortedRun> writer,
            Proposer proposer) {
        CompletableFuture<SortedRun> files = threads.start(writer, () -> {
            continueWritten();
            txn.leader.executed();
        });
        waiting.add(new Waiting(command, keys, commitTs, files, proposer));
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    /** Whether a commit at or below this timestamp is still missing in the log. */
    boolean hasAnyUpTo(long timestamp) {
        return !waiting.isEmpty()
                && waiting.stream().anyMatch(each -> each.commitTs <= timestamp)
                && !store.failPoints().hit("run-closed-before-files");
    }

    void continueWritten() {
        for (Waiting each : List.copyOf(waiting)) {
            if (each.files.isDone() && waiting.remove(each) && !propose(each)) {
                txn.unlatch(each.keys);
                txn.wake(each.keys);
            }
        }
    }

    private boolean propose(Waiting written) {
        PendingCommand command = written.command;
        if (written.files.isCompletedExceptionally()) {
            LOG.warn(
                    "Refusing a sorted run, because its file cannot be written: {}",
                    written.files.exceptionNow().toString());
            return refuse(command, "the file of the run cannot be written");
        } else if (written.files.resultNow() == null) {
            return refuse(command, "the span of the run has other locks");
        }
        boolean[] isProposed = {false};
        command.lastSteps = () -> isProposed[0] = written.proposer.propose(written.files.resultNow());
        try {
            admit.accept(command);
        } finally {
            // A command that has to wait begins again.
            command.lastSteps = null;
        }
        return isProposed[0];
    }

    /** The client then sends the single keys. Returns false. */
    static boolean refuse(PendingCommand command, String why) {
        KeyError.Builder error = KeyError.newBuilder().setRefused(why);
        command.respond(
                command.request.hasCommit()
                        ? RegionResponse.newBuilder()
                                .setCommit(CommitResponse.newBuilder().setError(error))
                        : RegionResponse.newBuilder()
                                .setPrewrite(PrewriteResponse.newBuilder().addErrors(error)));
        return false;
    }

    /** The caller also rejects the commands that wait for their latches. After a merge that is rolled back, this leader goes on. */
    void reject(RegionResponse error) {
        List<Waiting> all = List.copyOf(waiting);
        waiting.clear();
        all.forEach(each -> txn.unlatch(each.keys));
        all.forEach(each -> each.command.answer.accept(error));
    }
}
