package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.KeyValue;
import org.flotilladb.proto.MessageTransport;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.SnapshotChunkRequest;
import org.flotilladb.proto.SnapshotChunkResponse;
import org.flotilladb.proto.SnapshotOffer;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.region.runtime.FailPoints;
import org.flotilladb.region.runtime.ManualClock;
import org.flotilladb.region.runtime.Scheduler;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.store.common.EventLoop;
import org.flotilladb.region.store.common.MemberSettings;
import org.flotilladb.region.store.common.RegionData;
import org.flotilladb.region.store.common.SnapshotChecksum;
import org.flotilladb.region.store.host.IncomingSnapshots;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limits on the number and the bandwidth of incoming snapshots. */
class IncomingSnapshotsTest {
    private static final int MAX_INCOMING = 2;
    private static final int CHUNK_BYTES = 700;
    private static final int BYTES_PER_TICK = 1000;

    private record Asked(SnapshotChunkRequest chunk, MessageTransport.ResponseHandler handler) {}

    private final ArrayDeque<Runnable> tasks = new ArrayDeque<>();
    private final ArrayDeque<Asked> asked = new ArrayDeque<>();
    private final List<String> ends = new ArrayList<>();
    private final MemoryKvStore data = new MemoryKvStore();
    private final ManualClock clock = new ManualClock();
    /** The time of a response: a part for the distance, and one for each requested byte. */
    private long latencyNs;

    private long nsPerByte;
    private int lastMaxBytes;

    private final Scheduler scheduler = new Scheduler() {
        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public Cancellable schedule(long delayNs, Runnable task) {
            throw new IllegalStateException("the test schedules no delayed tasks");
        }
    };

    private final MessageTransport transport = new MessageTransport() {
        @Override
        public void send(String address, Envelope message) {}

        @Override
        public void request(String address, Envelope request, long timeoutMs, ResponseHandler handler) {
            asked.add(new Asked(request.getRegionRequest().getSnapshotChunk(), handler));
        }

        @Override
        public void close() {}
    };

    private final IncomingSnapshots snapshots = new IncomingSnapshots(
            new MemberSettings(1, MAX_INCOMING, CHUNK_BYTES, BYTES_PER_TICK, 100, 100, 1, 64, false),
            data,
            clock,
            scheduler,
            transport,
            new EventLoop(scheduler, true, () -> {}, failure -> ends.add("failure: " + failure)),
            FailPoints.OFF);

    @Test
    void snapshotAboveLimitFailsUntilAnotherCompletes() {
        begin(1);
        begin(2);
        begin(3);
        assertEquals(List.of("failed 3"), ends);
        answerAll(0);
        assertEquals(List.of("failed 3", "arrived 1", "arrived 2"), ends);
        begin(3);
        answerAll(0);
        assertEquals("arrived 3", ends.get(3));
    }

    private void begin(long regionId) {
        SnapshotOffer offer = SnapshotOffer.newBuilder().setId(100 + regionId).build();
        Message message = Message.to(1, MessageType.SNAP).build();
        snapshots.begin(
                new IncomingSnapshots.Offer(regionId, 1, 2, "s2", message, offer), new IncomingSnapshots.Listener() {
                    @Override
                    public void arrived(IncomingSnapshots.Arrived snapshot) {
                        ends.add("arrived " + snapshot.offer().regionId());
                    }

                    @Override
                    public void failed(IncomingSnapshots.Offer failed) {
                        ends.add("failed " + failed.regionId());
                    }
                });
    }

    /** Responds to all requests, including those that follow a response. Returns the size of the rows sent. */
    private long answerAll(int rowsLeft) {
        long bytes = 0;
        while (!asked.isEmpty()) {
            bytes += rowsLeft == 0 ? 0 : CHUNK_BYTES;
            answer(rowsLeft);
            rowsLeft = Math.max(0, rowsLeft - 1);
            runTasks();
        }
        return bytes;
    }

    private void runTasks() {
        while (!tasks.isEmpty()) {
            tasks.poll().run();
        }
    }

    private void answer(int rowsLeft) {
        Asked request = asked.remove();
        lastMaxBytes = request.chunk.getMaxBytes();
        clock.advance(latencyNs + nsPerByte * lastMaxBytes);
        ByteString key = ByteString.copyFromUtf8(String.format("%09d", 1_000_000 - rowsLeft));
        SnapshotChunkResponse.Builder chunk = SnapshotChunkResponse.newBuilder().setDone(rowsLeft == 0);
        if (rowsLeft > 0) {
            chunk.setNext(key)
                    .addRows(KeyValue.newBuilder().setKey(key).setValue(ByteString.copyFrom(new byte[CHUNK_BYTES])));
        }
        chunk.setCrc32C(SnapshotChecksum.of(request.chunk, chunk));
        request.handler.onResponse(Envelope.newBuilder()
                .setRegionResponse(RegionResponse.newBuilder().setSnapshotChunk(chunk))
                .build());
    }

    /** Leaves the first chunk in its write, and the second one waiting. */
    private Runnable answerTwiceBesideWrite() {
        begin(1);
        answer(2);
        while (asked.isEmpty()) {
            tasks.remove().run();
        }
        Runnable write = tasks.remove();
        answer(1);
        runTasks();
        snapshots.tick();
        return write;
    }

    @Test
    void oneChunkIsRequestedAheadOfTheWrite() {
        Runnable write = answerTwiceBesideWrite();
        assertEquals(0, asked.size());
        write.run();
        runTasks();
        answerAll(0);
        assertEquals(List.of("arrived 1"), ends);
        data.ingest(data.collections().get(0));
        List<byte[]> keys = new ArrayList<>();
        data.forEach(RegionData.ROWS.get(0), new byte[0], null, row -> keys.add(row.key()));
        assertEquals(2, keys.size());
    }

    @Test
    void stoppedTransferEndsAfterItsWrite() {
        Runnable write = answerTwiceBesideWrite();
        snapshots.close();
        write.run();
        runTasks();
        assertEquals(List.of(), ends);
        assertEquals(List.of(), data.collections());
        assertEquals(0, asked.size());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 200_000_000})
    void chunksShrinkOnlyWhileTheyDelayOtherMessages(long distanceNs) {
        latencyNs = distanceNs;
        begin(1);
        transferFor(50);
        assertEquals(CHUNK_BYTES, lastMaxBytes);
        nsPerByte = 500_000;
        transferFor(10);
        assertTrue(lastMaxBytes * nsPerByte <= 40_000_000, lastMaxBytes + " bytes");
        nsPerByte = 0;
        transferFor(50);
        assertEquals(CHUNK_BYTES, lastMaxBytes);
    }

    private void transferFor(int ticks) {
        for (int tick = 0; tick < ticks; tick++) {
            answerAll(1_000_000);
            snapshots.tick();
        }
    }

    @Test
    void transferStaysWithinBandwidthLimit() {
        begin(1);
        begin(2);
        long bytes = 0;
        for (int tick = 1; tick <= 50; tick++) {
            bytes += answerAll(1_000_000);
            assertTrue(
                    bytes <= (long) tick * BYTES_PER_TICK + MAX_INCOMING * CHUNK_BYTES,
                    bytes + " bytes in " + tick + " ticks");
            snapshots.tick();
        }
        assertTrue(bytes >= 40L * BYTES_PER_TICK, "the transfer uses most of the bandwidth: " + bytes);
        assertEquals(List.of(), ends);
    }
}
