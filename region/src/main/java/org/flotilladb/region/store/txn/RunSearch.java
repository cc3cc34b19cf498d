package org.flotilladb.region.store.txn;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.base.Optimization;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.PrewriteRequest;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.MvccKeys;

/**
 * Finds the sorted runs of a one-phase commit: many consecutive puts whose span has no version, no lock and no latch. Such keys cannot
 * conflict, so they need no checks of their own. See "Sorted runs" in docs/internals/transactions.md. Used by the loop alone.
 */
final class RunSearch {
    /** A run costs a few seeks, and takes its span out of the row cache. */
    private static final int MIN_KEYS = 128;

    /** The mutations {@code [from, to)} of the request. */
    record Run(int from, int to) {}

    private final RegionTransactions txn;
    private final StoreResources store;
    private final PrewriteRequest request;
    private final List<byte[]> keys;

    /** @param keys those of the mutations, ascending */
    RunSearch(RegionTransactions txn, StoreResources store, PrewriteRequest request, List<byte[]> keys) {
        this.txn = txn;
        this.store = store;
        this.request = request;
        this.keys = keys;
    }

    List<Run> find() {
        int minKeys = store.failPoints().hit("each-commit-is-bulk") ? 1 : MIN_KEYS;
        if (keys.size() <= minKeys
                || !request.getOnePhase()
                || store.settings().commits().skipsLog()
                || Optimization.SORTED_RUNS.isOff()) {
            return List.of();
        }
        List<Run> runs = new ArrayList<>();
        for (int from = 0, puts = 0, step = 1; from + minKeys <= keys.size(); ) {
            puts = Math.max(puts, from);
            while (puts < keys.size() && suits(request.getMutations(puts))) {
                puts++;
            }
            if (puts - from < minKeys) {
                from = puts + 1;
            } else if (endOfFree(from, from + minKeys) < from + minKeys) {
                // The short search comes first, because a search passes all deletion markers of its span.
                from += step;
                step = Math.min(minKeys, 2 * step);
            } else {
                runs.add(new Run(from, endOfFree(from, puts)));
                from = runs.get(runs.size() - 1).to;
            }
        }
        return runs;
    }

    /** The primary keeps its checks: its records show whether the request is a repeated one, or comes after a rollback. */
    private boolean suits(Mutation mutation) {
        return (mutation.getKind() == MutationKind.PUT || mutation.getKind() == MutationKind.INSERT)
                && mutation.getForUpdateTs() == 0
                && (!mutation.getKey().equals(request.getPrimary())
                        || store.failPoints().hit("run-has-primary"));
    }

    /** Returns where the keys from one position on reach a key that is in use, or {@code to}. */
    private int endOfFree(int from, int to) {
        byte[] used = firstUsed(txn, store, keys.get(from), keys.get(to - 1));
        int at = used == null ? to : Collections.binarySearch(keys, used, Arrays::compareUnsigned);
        return at < 0 ? -at - 1 : at;
    }

    /** Returns the lowest key from the first to the last one that has a version, a lock or a latch, or null. */
    static byte[] firstUsed(RegionTransactions txn, StoreResources store, byte[] first, byte[] last) {
        byte[] lower = MvccKeys.prefix(first);
        byte[] upper = MvccKeys.prefixEnd(MvccKeys.prefix(last));
        Pair version = store.failPoints().hit("run-over-versions")
                ? null
                : store.data().first(Family.WRITE, lower, upper);
        Pair lock =
                store.failPoints().hit("run-over-locks") ? null : txn.reader().first(Family.LOCK, lower, upper);
        return Stream.of(
                        version == null ? null : MvccKeys.userKey(version.key()),
                        lock == null ? null : MvccKeys.userKey(lock.key()),
                        txn.memoryLocks.firstFrom(first),
                        store.failPoints().hit("run-over-latches") ? null : txn.latches.firstFrom(first))
                .filter(used -> used != null && Arrays.compareUnsigned(used, last) <= 0)
                .min(Arrays::compareUnsigned)
                .orElse(null);
    }
}
