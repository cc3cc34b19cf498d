package org.flotilladb.region.store.replica;

import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.flotilladb.proto.KeyWrite;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SortedRun;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.StoreCounter;
import org.flotilladb.region.store.common.StoreResources;
import org.flotilladb.region.store.mvcc.DroppedRangeIndex;
import org.flotilladb.region.store.mvcc.MvccCommands;
import org.flotilladb.region.store.mvcc.MvccKeys;
import org.flotilladb.region.store.mvcc.SortedRuns;
import org.flotilladb.region.store.mvcc.VersionPruner;
import org.flotilladb.region.store.txn.CommandReader;
import org.flotilladb.region.store.txn.RegionTransactions;

/** Writes the rows of a Region, and updates what the peer knows about them. Used by the loop alone. */
final class RowApplier {
    private final RegionLoad load;
    private final RegionTransactions txn;
    private final GarbageSpans garbage;
    private final DroppedRangeIndex droppedRanges;
    private final VersionPruner pruner;
    private final StoreResources store;
    private final VersionPruner.Listener pruned = this::countPruned;

    /** @param pruner null unless this Store writes rows without log entries */
    RowApplier(
            RegionLoad load,
            RegionTransactions txn,
            GarbageSpans garbage,
            DroppedRangeIndex droppedRanges,
            VersionPruner pruner,
            StoreResources store) {
        this.load = load;
        this.txn = txn;
        this.garbage = garbage;
        this.droppedRanges = droppedRanges;
        this.pruner = pruner;
        this.store = store;
    }

    /** @param collection has the files of the entry; null if it has none */
    void apply(RegionEntry command, String collection, KvBatch batch) {
        write(command.getWritesList(), new BitSet(0), batch);
        for (int i = 0; i < command.getRunsCount(); i++) {
            write(command.getRuns(i), collection, batch);
        }
        load.removed(command.getRemovedBytes(), command.getRemovedKeys());
        if (command.getRemovedBytes() > 0) {
            store.data()
                    .compactor()
                    .noteGarbage(
                            command.getWrites(0).getKey().toByteArray(),
                            command.getWrites(command.getWritesCount() - 1)
                                    .getKey()
                                    .toByteArray(),
                            command.getRemovedBytes());
        }
    }

    /** Whether an entry changes no rows but those that it lists, and not the range. The {@link CommandReader} stays correct. */
    static boolean changesOnlyRows(RegionEntry entry) {
        return entry.getWritesCount() > 0
                || entry.getRunsCount() > 0
                || entry.getCompactIndex() > 0
                || entry.getComputeChecksum()
                || PeerSafePoint.isMove(entry)
                || entry.hasRaiseFence();
    }

    /** Wraps the response to a proposal, because only the leader knows which of its writes make no version obsolete. */
    Consumer<RegionResponse> countingFirstVersions(MvccCommands.Writes writes, Consumer<RegionResponse> answer) {
        return writes.firstVersions().isEmpty()
                ? answer
                : response -> {
                    if (!response.hasError()) {
                        writes.firstVersions().stream()
                                .forEach(i ->
                                        garbage.wasFirstVersion(writes.list().get(i)));
                    }
                    answer.accept(response);
                };
    }

    /** Writes rows that need no log entry, and makes them visible. Their latches are held. */
    void writeWithoutLog(MvccCommands.Writes writes) {
        KvBatch batch = store.data().batch();
        write(writes.list(), writes.firstVersions(), batch);
        writes.runs().forEach(run -> write(run, null, batch));
        store.data().write(batch);
        txn.applied();
    }

    private void write(List<KeyWrite> writes, BitSet firstVersions, KvBatch batch) {
        load.wrote(writes);
        CommandReader reader = txn.reader();
        for (int i = 0; i < writes.size(); i++) {
            KeyWrite write = writes.get(i);
            if (store.failPoints().hit("write-lost-at-apply")) {
                continue;
            }
            garbage.wrote(write);
            droppedRanges.applied(write);
            Family family = MvccCommands.family(write.getFamily());
            byte[] key = write.getKey().toByteArray();
            byte[] value = write.getDelete() ? null : write.getValue().toByteArray();
            if (pruner != null && family == Family.WRITE && value != null && !firstVersions.get(i)) {
                pruner.add(key, value, pruned);
            }
            if (reader != null) {
                reader.apply(family, key, value);
            }
            if (value == null) {
                batch.delete(family, key);
            } else {
                batch.put(family, key, value);
            }
        }
    }

    /** First versions make nothing obsolete, so garbage collection need not count them. */
    private void write(SortedRun run, String collection, KvBatch batch) {
        byte[] first = MvccKeys.prefix(run.getFirstKey().toByteArray());
        KvBatch inSpan = batch.replacing(first, MvccKeys.prefix(run.getLastKey().toByteArray()));
        CommandReader reader = store.failPoints().hit("run-not-recent") ? null : txn.reader();
        if (run.hasFiles()) {
            inSpan.ingest(collection);
            if (run.getEndsLocks()) {
                inSpan.deleteRange(Family.LOCK, first, SortedRuns.endOf(run));
            }
            load.ingested(run);
            if (reader != null) {
                reader.ingested(run);
            }
            return;
        }
        SortedRuns.decode(run, (family, key, value) -> {
            load.wroteValue(family == Family.WRITE, key.length, value.length);
            if (reader != null) {
                reader.apply(family, key, value);
            }
            inSpan.put(family, key, value);
        });
    }

    private void countPruned(long bytes, long keys) {
        load.removed(bytes, keys);
        store.counters().add(StoreCounter.OLD_VERSIONS_REMOVED, keys);
    }

    void removeRange(ReadRange range, KvBatch batch) {
        RegionData.delete(batch, range);
        droppedRanges.removed(range);
        load.rangeRemoved();
    }
}
