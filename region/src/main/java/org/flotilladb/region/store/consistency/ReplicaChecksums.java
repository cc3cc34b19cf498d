package org.flotilladb.region.store.consistency;

import java.util.ArrayDeque;
import org.flotilladb.proto.PeerChecksum;
import org.flotilladb.proto.Region;
import org.flotilladb.region.runtime.KvReader.KvCursor;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.CheckSettings;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.RegionData;

/**
 * Computes the checksums of replicas from storage snapshots, one at a time, in steps with pauses. The loop calls the
 * methods and receives the results. The steps run on background threads. Every snapshot is closed when its checksum is
 * complete or cancelled.
 */
final class ReplicaChecksums {
    /** Waiting replicas keep their storage snapshots open. */
    private static final int MAX_WAITING = 4;

    private final CheckSettings settings;
    private final Scheduler scheduler;
    private final EventLoop loop;
    private final Listener listener;
    private final ArrayDeque<Run> waiting = new ArrayDeque<>();
    private Run current;
    private boolean closed;

    /** A replica and its storage snapshot, which contains the log up to {@code index}. */
    record Replica(Region region, long peerId, long index, long term, KvSnapshot view) {}

    /** Receives the results in the loop. */
    interface Listener {
        void computed(Replica replica, PeerChecksum checksum);

        /** The rows cannot be read, or the disk has failed. */
        void unreadable(Replica replica, StorageException why);
    }

    ReplicaChecksums(CheckSettings settings, Scheduler scheduler, EventLoop loop, Listener listener) {
        this.settings = settings;
        this.scheduler = scheduler;
        this.loop = loop;
        this.listener = listener;
    }

    /** Queues a replica. If too many replicas wait, it gets no checksum. */
    void begin(Replica replica) {
        if (closed || waiting.size() >= MAX_WAITING) {
            replica.view.close();
            return;
        }
        waiting.add(new Run(replica));
        next();
    }

    /** Cancels the checksum of a Region. */
    void cancel(long regionId) {
        waiting.removeIf(run -> {
            boolean unwanted = run.replica.region.getId() == regionId;
            if (unwanted) {
                run.end();
            }
            return unwanted;
        });
        if (current != null && current.replica.region.getId() == regionId) {
            current.end();
            current = null;
            next();
        }
    }

    void close() {
        closed = true;
        waiting.forEach(Run::end);
        waiting.clear();
        if (current != null) {
            current.end();
            current = null;
        }
    }

    private void next() {
        if (current == null && !waiting.isEmpty()) {
            current = waiting.poll();
            scheduler.execute(current::step);
        }
    }

    /**
     * The computation of one checksum. The steps run one after the other, on any thread. The loop may cancel it between
     * two steps.
     */
    private final class Run {
        private final Replica replica;
        private final RowChecksum sum = new RowChecksum();
        private int family;
        private byte[] from;
        private boolean ended;

        Run(Replica replica) {
            this.replica = replica;
            this.from = RegionData.lower(replica.region);
        }

        synchronized void end() {
            if (!ended) {
                ended = true;
                replica.view.close();
            }
        }

        synchronized void step() {
            if (ended) {
                return;
            }
            try {
                if (family < RegionData.ROWS.size()) {
                    readSome();
                    scheduler.schedule(settings.pauseNs(), this::step);
                    return;
                }
                byte[] key = RegionData.regionKey(replica.region.getId());
                byte[] region = replica.view.get(Family.META, key);
                sum.add(Family.META, key, region == null ? new byte[0] : region);
            } catch (StorageException e) {
                end();
                loop.submit(() -> ended(() -> listener.unreadable(replica, e)));
                return;
            }
            end();
            PeerChecksum checksum = PeerChecksum.newBuilder()
                    .setPeerId(replica.peerId)
                    .setIndex(replica.index)
                    .setTerm(replica.term)
                    .setChecksum(sum.value())
                    .setRows(sum.rows())
                    .build();
            loop.submit(() -> ended(() -> listener.computed(replica, checksum)));
        }

        /** Reports the result in the loop, unless the computation was cancelled. */
        private void ended(Runnable report) {
            if (current == this) {
                current = null;
                next();
                report.run();
            }
        }

        private void readSome() {
            int bytes = 0;
            Family rows = RegionData.ROWS.get(family);
            byte[] upper = RegionData.upper(replica.region);
            try (KvCursor cursor = replica.view.passing(rows, RegionData.lower(replica.region), upper)) {
                for (boolean more = cursor.seek(from); more; more = cursor.next()) {
                    if (bytes >= settings.stepBytes()) {
                        from = cursor.key();
                        return;
                    }
                    byte[] value = cursor.value();
                    sum.add(rows, cursor.key(), value);
                    bytes += cursor.key().length + value.length;
                }
            }
            family++;
            from = RegionData.lower(replica.region);
        }
    }
}
