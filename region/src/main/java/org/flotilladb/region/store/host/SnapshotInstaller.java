package org.flotilladb.region.store.host;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.raft.HardState;
import org.flotilladb.region.group.RaftGroup;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvBatch;
import org.flotilladb.region.runtime.LogStore;
import org.flotilladb.region.runtime.LogStore.GroupState;
import org.flotilladb.region.runtime.LogStore.LogBatch;
import org.flotilladb.region.store.common.RegionData;

/**
 * Replaces the data of peers by Raft snapshots. This changes two databases and a set of files, and a crash may
 * interrupt it at any point. Therefore a record in the data store is durable before any other change. If the Store
 * finds this record when it opens, it repeats the installation. Used by the loop alone.
 */
final class SnapshotInstaller {
    /**
     * @param note the record from which the installation can be repeated, stored at {@code noteKey}
     * @param replace replaces the data, and returns its last changes as a batch that is not written yet
     */
    record Install(long groupId, long index, long term, byte[] noteKey, byte[] note, Supplier<KvBatch> replace) {}

    private record Running(Install install, Runnable installed) {}

    private final LogStore logs;
    private final KvStore data;
    private final FailPoints failPoints;
    private final List<Running> current = new ArrayList<>();

    SnapshotInstaller(LogStore logs, KvStore data, FailPoints failPoints) {
        this.logs = logs;
        this.data = data;
        this.failPoints = failPoints;
    }

    /** @param installed runs when all installations of this step are durable */
    void add(Install install, Runnable installed) {
        current.add(new Running(install, installed));
    }

    /** Writes the durable records of the installations, before the log is written. */
    void begin() {
        if (!current.isEmpty() && !failPoints.hit("install-not-noted")) {
            KvBatch batch = data.batch();
            current.forEach(each -> batch.put(Family.META, each.install.noteKey, each.install.note));
            data.write(batch);
            data.sync();
        }
    }

    /** Replaces the data, after the truncated logs are durable. */
    void finish() {
        current.forEach(each -> replaceData(each.install));
        current.forEach(each -> each.installed.run());
        current.clear();
    }

    boolean isInstalling(long groupId) {
        return current.stream().anyMatch(each -> each.install.groupId == groupId);
    }

    private void replaceData(Install install) {
        KvBatch batch = install.replace.get();
        RaftGroup.putApplied(batch, install.groupId, install.index);
        batch.delete(Family.META, install.noteKey);
        batch.delete(Family.META, RegionData.key('t', install.groupId));
        data.write(batch);
        data.sync();
    }

    /** Completes an interrupted installation, before its peer is opened. */
    void recover(Install install) {
        GroupState state = logs.load(install.groupId);
        if (state == null || state.truncatedIndex() < install.index) {
            HardState hard = state == null ? HardState.EMPTY : state.hardState();
            LogBatch batch = logs.batch();
            batch.beginAfter(install.groupId, install.index, install.term);
            batch.setHardState(install.groupId, hard.behindSnapshot(install.index, install.term));
            logs.write(batch, true);
        }
        replaceData(install);
    }
}
