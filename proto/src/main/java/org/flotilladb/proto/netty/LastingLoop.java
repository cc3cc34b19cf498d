package org.flotilladb.proto.netty;

import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.ThreadPerTaskExecutor;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.flotilladb.base.threads.HeapReserve;
import org.flotilladb.base.threads.Mishaps;

/** An event loop that outlasts an Error. Netty's own would end permanently, and close its connections. Safe for use by many threads. */
class LastingLoop extends SingleThreadIoEventLoop {
    private static final long PAUSE_NS = 50_000_000L;

    private volatile Consumer<Error> onError = error -> {};

    LastingLoop(IoEventLoopGroup parent, String name, IoHandlerFactory selectors) {
        super(parent, new ThreadPerTaskExecutor(new DefaultThreadFactory(name, true)), selectors);
    }

    final void onError(Consumer<Error> listener) {
        onError = listener;
    }

    @Override
    protected final void run() {
        Error unreported = null;
        while (true) {
            try {
                if (unreported != null) {
                    Mishaps.note(unreported);
                    onError.accept(unreported);
                    unreported = null;
                    HeapReserve.await();
                }
                super.run();
                return;
            } catch (Error e) {
                unreported = unreported == null ? e : unreported;
                LockSupport.parkNanos(PAUSE_NS);
            }
        }
    }
}
