package org.flotilladb.proto.netty.socket;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LastingServerChannelTest {
    private final EventLoopGroup threads = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final AtomicInteger errorsLeft = new AtomicInteger();

    /** It closes each connection that it has accepted. */
    private final Channel port = new ServerBootstrap()
            .group(threads)
            .channelFactory(() -> new LastingServerChannel() {
                @Override
                protected int doReadMessages(List<Object> accepted) throws Exception {
                    if (errorsLeft.getAndSet(0) > 0) {
                        throw new OutOfMemoryError("in a test");
                    }
                    return super.doReadMessages(accepted);
                }
            })
            .childHandler(new ChannelInitializer<Channel>() {
                @Override
                protected void initChannel(Channel connection) {
                    connection.close();
                }
            })
            .bind(InetAddress.getLoopbackAddress(), 0)
            .syncUninterruptibly()
            .channel();

    @AfterEach
    void close() {
        port.close().syncUninterruptibly();
        threads.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void acceptsAfterAnError() throws IOException {
        errorsLeft.set(1);

        assertAccepts();

        assertEquals(0, errorsLeft.get());
        assertTrue(port.isOpen());
    }

    @Test
    void endsPauseWhoseTimerIsLost() throws IOException {
        port.eventLoop().submit(() -> port.config().setAutoRead(false)).syncUninterruptibly();

        assertAccepts();
    }

    private void assertAccepts() throws IOException {
        InetSocketAddress address = (InetSocketAddress) port.localAddress();
        try (Socket client = new Socket(address.getAddress(), address.getPort())) {
            client.setSoTimeout(60_000);
            assertEquals(-1, client.getInputStream().read());
        }
    }
}
