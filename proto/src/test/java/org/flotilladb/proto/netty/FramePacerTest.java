package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Entry;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GetRequest;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.RaftBatch;
import org.flotilladb.proto.RaftMessage;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Two ends of a connection in virtual time, with a link between them that carries what the test allows. */
class FramePacerTest {
    private static final int APPEND = 1;
    private static final int HEARTBEAT = 6;

    private int progress;
    private final FramePacer serverPacer = FramePacer.ofServer();
    private final EmbeddedChannel client = open(FramePacer.ofClient(() -> progress++));
    private final EmbeddedChannel server = open(serverPacer);
    private final List<Frame> atServer = new ArrayList<>();

    private static EmbeddedChannel open(FramePacer pacer) {
        EmbeddedChannel channel = new EmbeddedChannel();
        channel.freezeTime();
        FrameCodec.addTo(channel.pipeline());
        FrameCodec.welcome(channel.pipeline());
        channel.pipeline().addLast(pacer);
        return channel;
    }

    @AfterEach
    void close() {
        for (EmbeddedChannel channel : List.of(client, server)) {
            channel.pipeline().close();
            channel.releaseOutbound();
        }
    }

    private static Frame request(long id, int sizeBytes) {
        GetRequest.Builder get = GetRequest.newBuilder().setKey(ByteString.copyFrom(new byte[sizeBytes]));
        return new Frame(
                id,
                Envelope.newBuilder()
                        .setRegionRequest(RegionRequest.newBuilder().setGet(get))
                        .build());
    }

    private static Frame raft(GroupMessage... messages) {
        return new Frame(
                0,
                Envelope.newBuilder()
                        .setRaft(RaftBatch.newBuilder().addAllMessages(List.of(messages)))
                        .build());
    }

    private static GroupMessage message(long group, int type, int sizeBytes) {
        Entry.Builder entry = Entry.newBuilder().setData(ByteString.copyFrom(new byte[sizeBytes]));
        return GroupMessage.newBuilder()
                .setGroupId(group)
                .setMessage(RaftMessage.newBuilder().setType(type).addEntries(entry))
                .build();
    }

    /** Lets time pass, carries up to so many frames to the server, and returns its receipts. */
    private void carry(long milliseconds, int frames) throws IOException {
        client.advanceTimeBy(milliseconds, TimeUnit.MILLISECONDS);
        client.runPendingTasks();
        for (int i = 0; i < frames && !client.outboundMessages().isEmpty(); i++) {
            server.writeInbound(client.<ByteBuf>readOutbound());
        }
        for (ByteBuf frame = server.readInbound(); frame != null; frame = server.readInbound()) {
            atServer.add(FrameCodec.read(frame));
            frame.release();
        }
        server.runPendingTasks();
        for (ByteBuf receipt = server.readOutbound(); receipt != null; receipt = server.readOutbound()) {
            client.writeInbound(receipt);
        }
    }

    /** Carries one piece in 16 ms, which is 1 MB/s. */
    private void carrySlowly(int pieces) throws IOException {
        for (int i = 0; i < pieces; i++) {
            carry(16, 1);
        }
    }

    @Test
    void receiptsTravelWithTheResponses() throws IOException {
        for (int id = 1; id <= 10; id++) {
            client.writeOutbound(request(id, 10_000));
            server.writeInbound(client.<ByteBuf>readOutbound());
            assertEquals(0, server.outboundMessages().size());
            server.writeOutbound(request(id, 10));
            carry(1, 0);
            client.releaseInbound();
        }
        assertEquals(10, atServer.size());
    }

    @Test
    void smallRequestOvertakesLargeOneOnSlowLink() throws IOException {
        Frame large = request(1, 2 << 20);
        client.writeOutbound(large);
        carrySlowly(60);
        client.writeOutbound(request(2, 10));
        carrySlowly(16);
        assertEquals(List.of(request(2, 10)), atServer);
        assertTrue(progress > 0);
        carrySlowly(100);
        assertEquals(List.of(request(2, 10), large), atServer);
    }

    @Test
    void windowDoublesOnFastLinkWithLongRoundTrips() throws IOException {
        client.writeOutbound(request(1, 4 << 20));
        for (int trip = 0; trip < 12; trip++) {
            carry(50, Integer.MAX_VALUE);
        }
        assertEquals(1, atServer.size());
    }

    @Test
    void stalledTransferIsNoProgress() throws IOException {
        client.writeOutbound(request(1, 1 << 20));
        carry(10_000, 0);
        assertEquals(0, progress);
        serverPacer.sendReceipt(true);
        carry(0, 0);
        assertEquals(1, progress, "the server reports a transfer of its own");
    }

    @Test
    void heartbeatsAndOtherGroupsOvertakeButAppendsOfOneGroupKeepTheirOrder() throws IOException {
        GroupMessage large = message(1, APPEND, 1 << 20);
        client.writeOutbound(raft(large));
        client.writeOutbound(raft(message(1, APPEND, 1), message(1, HEARTBEAT, 0), message(2, APPEND, 1)));
        carrySlowly(100);
        assertEquals(
                List.of(
                        raft(message(1, HEARTBEAT, 0), message(2, APPEND, 1)),
                        raft(large),
                        raft(message(1, APPEND, 1))),
                atServer);
    }

    @Test
    void queueOfRequestsIsLimitedAndFailsWithItsConnection() {
        Frame large = request(1, 8 << 20);
        List<ChannelFuture> writes = new ArrayList<>();
        for (int i = 0; i < 9; i++) {
            writes.add(client.writeOneOutbound(large));
        }
        assertEquals("the connection is congested", writes.get(8).cause().getMessage());
        assertFalse(writes.get(0).isDone());
        client.close();
        assertTrue(writes.stream().allMatch(write -> write.cause() != null));
    }

    @Test
    void serverThatReadsNoReceiptsSendsItsResponses() {
        ChannelFuture written = server.writeOneOutbound(request(1, 1 << 20));
        assertFalse(written.isDone());
        server.config().setAutoRead(false);
        serverPacer.drain();
        server.runPendingTasks();
        assertTrue(written.isSuccess());
    }

    @Test
    void pieceOfFrameAboveLimitIsRejected() {
        ByteBuf piece =
                Unpooled.buffer().writeInt(13).writeLong(-1).writeInt(-1).writeByte(0);
        assertThrows(ProtocolException.class, () -> server.writeInbound(piece));
    }
}
