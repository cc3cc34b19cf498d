package org.flotilladb.proto.netty;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.HashedWheelTimer;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.FastThreadLocal;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.netty.util.internal.InternalThreadLocalMap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.proto.CallerThread;

/** The event loops and the timer of one process or node. All are daemon threads. */
public final class NettyThreads implements AutoCloseable {
    private static final long TICK_MS = 20;
    private static final int WHEEL_TICKS = 512;

    /** An idle node should wake its threads rarely. */
    private static final int POLLS_FOR_PROBE = 10;

    static {
        CallerThread.register(new CallerThread.TransportState() {
            @Override
            public boolean isPresent() {
                return InternalThreadLocalMap.getIfSet() != null;
            }

            @Override
            public void remove() {
                FastThreadLocal.removeAll();
            }
        });
    }

    private final String name;
    private final EventLoopGroup group;
    private final HashedWheelTimer timer;
    /** When a slow transfer of a transport on these threads last advanced. The responses of the node may wait for it. */
    private final LastProgress transfers = new LastProgress();

    /** Null until another node connects. Written under the monitor. */
    private volatile EventLoop peerLoop;

    private volatile boolean isTimerStarted;
    private volatile Consumer<Error> onError = error -> {};
    private final AtomicInteger unanswered = new AtomicInteger();
    private int pollsSinceProbe;
    private long probes;

    /** Guarded by this. */
    private boolean closed;

    public NettyThreads(String name, int threads) {
        this(name, loops(name, threads));
    }

    private NettyThreads(String name, EventLoopGroup group) {
        this.name = name;
        this.group = group;
        timer = new HashedWheelTimer(
                new DefaultThreadFactory(name + "-timer", true),
                TICK_MS,
                TimeUnit.MILLISECONDS,
                WHEEL_TICKS,
                true,
                -1,
                this::runTimeout);
        group.forEach(loop -> ((LastingLoop) loop).onError(this::tellOwner));
    }

    /** Netty would log the Error, and its timer would end if that fails. */
    private void runTimeout(Runnable timeout) {
        try {
            timeout.run();
        } catch (Error e) {
            failed(e);
        }
    }

    /** Sets the listener for an Error that may have lost a message or a response. It must not allocate. */
    public void onError(Consumer<Error> listener) {
        onError = listener;
    }

    void failed(Error error) {
        Mishaps.note(error);
        tellOwner(error);
    }

    private void tellOwner(Error error) {
        onError.accept(error);
    }

    /** Rises while all threads run their tasks. One thread may call it, and must do so again and again. */
    public long progress() {
        if (unanswered.get() == 0 && ++pollsSinceProbe >= POLLS_FOR_PROBE) {
            pollsSinceProbe = 0;
            probes++;
            List<Executor> all = new ArrayList<>();
            group.forEach(all::add);
            all.add(peerLoop == null ? Runnable::run : peerLoop);
            all.add(
                    isTimerStarted
                            ? task -> timer.newTimeout(timeout -> task.run(), 0, TimeUnit.MILLISECONDS)
                            : Runnable::run);
            for (Executor each : all) {
                each.execute(unanswered::decrementAndGet);
                unanswered.incrementAndGet();
            }
        }
        return probes;
    }

    private static EventLoopGroup loops(String name, int threads) {
        return new MultiThreadIoEventLoopGroup(threads, NioIoHandler.newFactory()) {
            @Override
            protected IoEventLoop newChild(Executor executor, IoHandlerFactory selectors, Object... unused) {
                return new LastingLoop(this, name, selectors);
            }
        };
    }

    /** One event loop for a client whose threads wait with {@link org.flotilladb.proto.ResponseWait}. */
    public static NettyThreads ofClient(String name) {
        return new NettyThreads(name, new CallerDrivenLoop(name));
    }

    /** One event loop for another protocol. The caller shuts it down. */
    public static EventLoopGroup oneLoop(String name) {
        return new LastingLoop(null, name, NioIoHandler.newFactory());
    }

    EventLoopGroup group() {
        return group;
    }

    /** The event loop for the connections that other nodes have opened. */
    synchronized EventLoop peerLoop() {
        if (peerLoop == null && !closed) {
            LastingLoop loop = (LastingLoop) loops(name + "-peers", 1).next();
            loop.onError(this::tellOwner);
            peerLoop = loop;
        }
        return peerLoop == null ? group.next() : peerLoop;
    }

    /** Whether the calling thread reads the messages of other nodes. No client waits for it, so it may wait for the disk. */
    public boolean readsPeers() {
        EventLoop loop = peerLoop;
        return loop != null && loop.inEventLoop();
    }

    LastProgress transfers() {
        return transfers;
    }

    HashedWheelTimer timer() {
        if (!isTimerStarted) {
            // Netty discards an interrupt while it waits for the thread of the timer. So another thread waits there,
            // and join keeps it.
            Workers.onOwnThread(name + "-timer-start", () -> {
                        timer.start();
                        return null;
                    })
                    // A timer that has stopped tells the caller itself.
                    .exceptionally(stopped -> null)
                    .join();
            isTimerStarted = true;
        }
        return timer;
    }

    /**
     * Waits up to two seconds until the thread that Netty uses after the end of an event loop has ended. It cannot end once its class loader
     * loads no more classes.
     */
    public static void awaitSharedThread() {
        try {
            // An event loop that is still ending would start the thread later.
            GlobalEventExecutor.INSTANCE.execute(() -> {});
            GlobalEventExecutor.INSTANCE.awaitInactivity(2, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        timer.stop();
        group.forEach(NettyThreads::endAfterItsTasks);
        if (peerLoop != null) {
            endAfterItsTasks(peerLoop);
        }
    }

    /** A loop that ends closes its connections first, so the messages in its queue would be lost. */
    private static void endAfterItsTasks(EventExecutor loop) {
        try {
            loop.execute(() -> loop.shutdownGracefully(0, 1, TimeUnit.SECONDS));
        } catch (RejectedExecutionException e) {
            // An earlier call has ended it.
        }
    }
}
