package org.flotilladb.region.store.host;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.flotilladb.proto.Context;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Family;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.SnapshotChunkRequest;
import org.flotilladb.proto.SnapshotChunkResponse;
import org.flotilladb.proto.SnapshotOffer;
import org.flotilladb.raft.Message;
import org.flotilladb.region.runtime.Clock;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.KvStore;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.SnapshotChecksum;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives Raft snapshots for this Store. The Raft library sees the leader's message only after all rows are here: they
 * are requested chunk by chunk, verified, collected outside the live data and made durable. The loop starts each step;
 * other threads write the rows. The next chunk is requested while one is written, so a transfer holds two at most.
 */
public final class IncomingSnapshots {
    private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshots.class);
    private static final long REQUEST_TIMEOUT_MS = 2000;
    private static final int MAX_FAILURES = 5;

    private final MemberSettings settings;
    private final KvStore data;
    private final Clock clock;
    private final Scheduler scheduler;
    private final MessageTransport transport;
    private final EventLoop loop;
    private final FailPoints failPoints;
    private final TreeMap<Long, Incoming> byRegion = new TreeMap<>();
    private final ArrayDeque<Incoming> waiting = new ArrayDeque<>();
    /** By the address of the sender. Forgotten when no transfer has run for a while. */
    private final TreeMap<String, SnapshotChunkSize> chunkSizes = new TreeMap<>();

    private int idleTicks;
    private long budgetBytes;
    private long names;

    /** Receives the outcome of each transfer. Called in the loop. */
    public interface Listener {
        /** All rows are durable on this Store. */
        void arrived(Arrived snapshot);

        /** The transfer failed. The listener notifies the leader. */
        void failed(Offer offer);
    }

    /** An offer of a leader, with the message for the Raft library when the rows are here. */
    public record Offer(
            long regionId, long peerId, long fromStore, String address, Message message, SnapshotOffer snapshot) {}

    /** Rows that are durable as a named collection. */
    public record Arrived(Offer offer, String rows) {}

    public IncomingSnapshots(
            MemberSettings settings,
            KvStore data,
            Clock clock,
            Scheduler scheduler,
            MessageTransport transport,
            EventLoop loop,
            FailPoints failPoints) {
        this.settings = settings;
        this.data = data;
        this.clock = clock;
        this.scheduler = scheduler;
        this.transport = transport;
        this.loop = loop;
        this.failPoints = failPoints;
        this.budgetBytes = settings.bytesPerTick();
    }

    /** Decodes the data of a snapshot message. Returns null when it is not valid. */
    public static @Nullable SnapshotOffer parse(Message message) {
        if (message.snapshot() == null) {
            return null;
        }
        try {
            SnapshotOffer offer = SnapshotOffer.parseFrom(message.snapshot().data());
            return offer.hasRegion() ? offer : null;
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
    }

    /**
     * Starts the transfer, unless the same snapshot or one of a later term is already being received. Reports a failure
     * when too many transfers are running.
     */
    public void begin(Offer offer, Listener listener) {
        begin(offer, listener, Incoming::next);
    }

    /** Like {@link #begin}, for a witness: it installs only the record of the Region and the position in the log. */
    void beginWithoutRows(Offer offer, Listener listener) {
        begin(offer, listener, Incoming::skipRows);
    }

    private void begin(Offer offer, Listener listener, Consumer<Incoming> firstStep) {
        Incoming present = byRegion.get(offer.regionId());
        if (present != null) {
            if (present.offer.snapshot().getId() == offer.snapshot().getId()
                    || present.offer.message().term() > offer.message().term()) {
                return;
            }
            present.drop();
        }
        if (byRegion.size() >= settings.maxIncoming()) {
            listener.failed(offer);
            return;
        }
        LOG.info("Receiving a snapshot of Region {} from {}", offer.regionId(), offer.address());
        Incoming incoming = new Incoming(offer, listener);
        byRegion.put(offer.regionId(), incoming);
        firstStep.accept(incoming);
    }

    /** The number of running transfers. */
    public int count() {
        return byRegion.size();
    }

    /** Stops the transfer for a peer that was removed. */
    void cancel(long regionId) {
        Incoming present = byRegion.get(regionId);
        if (present != null) {
            present.drop();
        }
    }

    /** Refills the bandwidth budget and continues transfers that waited for it. */
    public void tick() {
        idleTicks = byRegion.isEmpty() ? idleTicks + 1 : 0;
        if (idleTicks == settings.idleTicks()) {
            chunkSizes.clear();
        }
        budgetBytes = Math.min(settings.bytesPerTick(), budgetBytes + settings.bytesPerTick());
        while (budgetBytes > 0 && !waiting.isEmpty()) {
            waiting.poll().next();
        }
    }

    public void close() {
        new ArrayList<>(byRegion.values()).forEach(Incoming::drop);
    }

    private final class Incoming implements MessageTransport.ResponseHandler {
        private final Offer offer;
        private final Listener listener;
        private final String name;
        private final KvStore.Collection rows;
        private final SnapshotChunkSize chunkSize;
        private final long beganNs = clock.nanoTime();
        private long receivedBytes;
        private int family;
        private ByteString from = ByteString.EMPTY;
        private int failures;
        private boolean isWriting;
        /** A chunk that has arrived while the one before is being written. */
        private @Nullable SnapshotChunkResponse unwritten;

        private volatile boolean dropped;
        private volatile SnapshotChunkRequest asked = SnapshotChunkRequest.getDefaultInstance();
        private volatile long askedNs;

        Incoming(Offer offer, Listener listener) {
            this.offer = offer;
            this.listener = listener;
            this.name = "snapshot-" + offer.regionId() + "-" + ++names;
            this.rows = data.collect(name);
            this.chunkSize = chunkSizes.computeIfAbsent(
                    offer.address(), address -> new SnapshotChunkSize(settings.chunkBytes()));
        }

        /** Stops the transfer. Called in the loop; the step that is running deletes the rows. */
        void drop() {
            dropped = true;
            byRegion.remove(offer.regionId(), this);
        }

        /** A write that is running calls this again at its end. */
        private void deleteRows() {
            if (!isWriting) {
                rows.close();
                data.dropCollection(name);
            }
        }

        private void fail(String why) {
            if (!dropped) {
                LOG.info("Receiving the snapshot of Region {} failed: {}", offer.regionId(), why);
                drop();
                listener.failed(offer);
            }
            deleteRows();
        }

        void skipRows() {
            family = RegionData.ROWS.size() - 1;
            received(SnapshotChunkResponse.newBuilder().setDone(true).build());
        }

        /** Requests the next chunk, now or when the bandwidth budget allows it. Called in the loop. */
        void next() {
            if (dropped) {
                deleteRows();
                return;
            }
            if (budgetBytes <= 0) {
                waiting.add(this);
                return;
            }
            asked = SnapshotChunkRequest.newBuilder()
                    .setSnapshotId(offer.snapshot().getId())
                    .setFamily(Family.forNumber(RegionData.ROWS.get(family).ordinal()))
                    .setFrom(from)
                    .setMaxBytes(chunkSize.bytes())
                    .build();
            askedNs = clock.nanoTime();
            transport.request(offer.address(), envelope(asked), REQUEST_TIMEOUT_MS, this);
        }

        private Envelope envelope(SnapshotChunkRequest chunk) {
            return Envelope.newBuilder()
                    .setRegionRequest(RegionRequest.newBuilder()
                            .setContext(Context.newBuilder().setRegionId(offer.regionId()))
                            .setSnapshotChunk(chunk))
                    .build();
        }

        /** The sender discards a snapshot without requests. While a chunk crosses a slow link, an empty one keeps it. */
        @Override
        public void onProgress() {
            Envelope empty = envelope(
                    asked.toBuilder().setFrom(RegionData.afterAllRows()).build());
            var unused = transport.ask(offer.address(), empty, REQUEST_TIMEOUT_MS);
        }

        @Override
        public void onResponse(Envelope response) {
            SnapshotChunkResponse chunk = response.getRegionResponse().getSnapshotChunk();
            if (!response.getRegionResponse().hasSnapshotChunk()) {
                loop.submit(() -> retry(response.getRegionResponse().getError().getMessage()));
            } else if (chunk.getUnknown()) {
                loop.submit(() -> fail("the sender has discarded the snapshot"));
            } else if (chunk.getCrc32C() != SnapshotChecksum.of(asked, chunk)
                    && !failPoints.hit("snapshot-checksum-unchecked")) {
                loop.submit(() -> retry("the checksum of a chunk does not match: rows were damaged in transit"));
            } else {
                long roundTripNs = clock.nanoTime() - askedNs;
                loop.submit(() -> {
                    chunkSize.received(roundTripNs, !chunk.getDone());
                    received(chunk);
                });
            }
        }

        @Override
        public void onFailure(MessageTransport.Failure failure) {
            loop.submit(() -> retry(failure.message()));
        }

        private void retry(String why) {
            if (++failures > MAX_FAILURES) {
                fail(why);
            } else {
                // Retries with the next tick: the sender may be unreachable for a moment.
                waiting.add(this);
            }
        }

        private void received(SnapshotChunkResponse chunk) {
            failures = 0;
            if (dropped) {
                deleteRows();
                return;
            }
            unwritten = isWriting ? chunk : null;
            if (isWriting) {
                return;
            }
            isWriting = true;
            KvStore.Family ofRows = RegionData.ROWS.get(family);
            boolean last = chunk.getDone() && family == RegionData.ROWS.size() - 1;
            scheduler.execute(() -> write(ofRows, chunk, last));
            for (KeyValue row : chunk.getRowsList()) {
                int bytes = row.getKey().size() + row.getValue().size();
                budgetBytes -= bytes;
                receivedBytes += bytes;
            }
            if (!last) {
                family += chunk.getDone() ? 1 : 0;
                from = chunk.getDone() ? ByteString.EMPTY : chunk.getNext();
                next();
            }
        }

        /** Runs on a thread of the scheduler. The last chunk waits for an fsync. */
        private void write(KvStore.Family ofRows, SnapshotChunkResponse chunk, boolean last) {
            try {
                if (!dropped) {
                    for (KeyValue row : chunk.getRowsList()) {
                        rows.put(
                                ofRows,
                                row.getKey().toByteArray(),
                                row.getValue().toByteArray());
                    }
                    if (last) {
                        rows.finish();
                    }
                }
                loop.submit(() -> written(last));
            } catch (StorageException e) {
                stop(e);
            }
        }

        private void stop(StorageException e) {
            loop.submit(() -> {
                isWriting = false;
                if (dropped || e.kind() == StorageException.Kind.FULL) {
                    // Closing the Store drops its transfers first, so this failure is expected.
                    fail(String.valueOf(e.getMessage()));
                } else {
                    throw e;
                }
            });
        }

        private void written(boolean last) {
            isWriting = false;
            if (dropped) {
                deleteRows();
            } else if (last) {
                drop();
                rows.close();
                LOG.info(
                        "Received the snapshot of Region {}: {} MB in {} s",
                        offer.regionId(),
                        receivedBytes >> 20,
                        TimeUnit.NANOSECONDS.toSeconds(clock.nanoTime() - beganNs));
                listener.arrived(new Arrived(offer, name));
            } else if (unwritten != null) {
                received(unwritten);
            }
        }
    }

    /** Deletes received rows that were installed or are not needed. */
    void discard(Arrived arrived) {
        data.dropCollection(arrived.rows());
    }
}
