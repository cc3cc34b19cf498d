package org.flotilladb.proto.netty.socket;

import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.SocketAddress;
import org.flotilladb.base.threads.Repair;

/**
 * A port that outlasts a full heap. Netty's own closes when accepting throws an Error. The node would then work on over its open
 * connections, and no client or other node could open a new one.
 */
public class LastingServerChannel extends NioServerSocketChannel {
    /** After a failure Netty stops accepting, and may lack the memory for the timer that ends this pause. */
    private final Repair resume = new Repair("accept connections again", () -> {
        config().setAutoRead(true);
        read();
    });

    @Override
    protected void doBind(SocketAddress address) throws Exception {
        super.doBind(address);
        resume.when(() -> !config().isAutoRead());
    }

    @Override
    protected boolean closeOnReadError(Throwable cause) {
        return !isActive();
    }

    @Override
    protected void doClose() throws Exception {
        resume.close();
        super.doClose();
    }
}
