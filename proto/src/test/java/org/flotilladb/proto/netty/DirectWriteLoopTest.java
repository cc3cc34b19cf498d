package org.flotilladb.proto.netty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Other threads write to the sockets of an event loop that waits. */
@Timeout(300)
class DirectWriteLoopTest {
    private final NettyThreads threads = new NettyThreads("test-net", 1);
    private final DirectWriteLoop loop = (DirectWriteLoop) threads.group().next();
    private Channel channel;
    private Socket receiver;

    @BeforeEach
    void connect() throws Exception {
        try (ServerSocket port = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            channel = new Bootstrap()
                    .group(loop)
                    .channel(NioSocketChannel.class)
                    .handler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel opened) {
                            FrameCodec.addTo(opened.pipeline());
                        }
                    })
                    .connect(port.getLocalSocketAddress())
                    .sync()
                    .channel();
            receiver = port.accept();
        }
    }

    @AfterEach
    void close() throws Exception {
        receiver.close();
        threads.close();
    }

    @Test
    void senderOfASingleFrameWritesItToTheSocket() {
        CompletableFuture<Thread> writer;
        do {
            CompletableFuture<Thread> next = new CompletableFuture<>();
            FrameCodec.send(
                    channel,
                    frame(1),
                    channel.newPromise().addListener(done -> next.complete(Thread.currentThread())),
                    true);
            writer = next;
        } while (writer.join() != Thread.currentThread());
        assertFalse(loop.inEventLoop());
    }

    @Test
    void busyLoopAdmitsNoWriter() {
        CompletableFuture<Void> begun = new CompletableFuture<>();
        CompletableFuture<Void> end = new CompletableFuture<>();
        loop.execute(() -> {
            begun.complete(null);
            end.join();
        });
        begun.join();
        assertFalse(loop.tryWrite(channel, () -> {}));
        end.complete(null);
    }

    @Test
    void loopCompletesAPartialWriteAndRunsTheTimersOfAWriter() throws Exception {
        int sizeBytes = 16 << 20;
        CompletableFuture<Void> timer = new CompletableFuture<>();
        write(() -> loop.schedule(() -> timer.complete(null), 1, TimeUnit.MILLISECONDS));
        timer.join();
        write(() -> channel.pipeline().firstContext().writeAndFlush(Unpooled.wrappedBuffer(new byte[sizeBytes])));
        assertEquals(sizeBytes, receiver.getInputStream().readNBytes(sizeBytes).length);
    }

    @Test
    void framesOfEachSenderKeepTheirOrder() throws Exception {
        int senders = 3;
        int frames = 3000;
        for (int sender = 0; sender < senders; sender++) {
            int first = sender;
            new Thread(() -> {
                        for (int id = first; id < frames; id += senders) {
                            FrameCodec.send(channel, frame(id), channel.voidPromise(), id % 7 != 0);
                            Thread.yield();
                        }
                    })
                    .start();
        }
        long[] received = new long[senders];
        DataInputStream in = new DataInputStream(new BufferedInputStream(receiver.getInputStream()));
        for (int i = 0; i < frames; i++) {
            assertEquals(FrameCodec.ID_BYTES, in.readInt());
            long id = in.readLong();
            assertEquals(received[(int) id % senders]++, id / senders);
        }
    }

    private static Frame frame(long id) {
        return new Frame(id, Envelope.getDefaultInstance());
    }

    private void write(Runnable write) {
        while (!loop.tryWrite(channel, write)) {
            Thread.yield();
        }
    }
}
