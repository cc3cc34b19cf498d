package org.flotilladb.proto.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoopGroup;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.IoRegistration;
import io.netty.channel.nio.NioIoHandle;
import java.nio.channels.SelectableChannel;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.flotilladb.proto.Headroom;

/**
 * An event loop of a node. While its thread waits in the selector, another thread may write a frame through the pipeline
 * itself, which saves a thread switch and three system calls. A lock admits one of them at a time, and Netty treats its
 * holder as the thread of the loop. So TLS, partial writes and all limits work as usual. Safe for use by many threads.
 */
final class DirectWriteLoop extends LastingLoop {
    private final ReentrantLock lock;

    /** The other thread that holds the lock, or null. */
    private volatile Thread writer;

    DirectWriteLoop(IoEventLoopGroup parent, String name, IoHandlerFactory selectors) {
        this(parent, name, selectors, new ReentrantLock());
    }

    private DirectWriteLoop(IoEventLoopGroup parent, String name, IoHandlerFactory selectors, ReentrantLock lock) {
        super(parent, name, loop -> new UnlockedSelector(selectors.newHandler(loop), lock));
        this.lock = lock;
    }

    @Override
    public boolean inEventLoop(Thread thread) {
        return super.inEventLoop(thread) || thread == writer;
    }

    /** Runs a write to a channel of this loop now. Returns false if the caller must leave it to the loop. */
    boolean tryWrite(Channel channel, Runnable write) {
        if (inEventLoop()) {
            // A task may have an earlier frame.
            return !hasTasks() && tryRun(channel, write);
        }
        if (!Headroom.LOOP.isAvailable() || !lock.tryLock()) {
            return false;
        }
        boolean leavesWork = true;
        writer = Thread.currentThread();
        try {
            long deadlineNs = nextScheduledTaskDeadlineNanos();
            boolean isWritten = !hasTasks() && tryRun(channel, write);
            leavesWork =
                    isWritten && (hasTasks() || !isDrained(channel) || nextScheduledTaskDeadlineNanos() != deadlineNs);
            return isWritten;
        } finally {
            writer = null;
            lock.unlock();
            if (leavesWork) {
                wakeup(false);
            }
        }
    }

    private static boolean tryRun(Channel channel, Runnable write) {
        boolean runs = isDrained(channel);
        if (runs) {
            write.run();
        }
        return runs;
    }

    private static boolean isDrained(Channel channel) {
        ChannelOutboundBuffer unsent = channel.unsafe().outboundBuffer();
        return unsent != null && unsent.totalPendingWriteBytes() == 0;
    }

    /** The thread of the loop holds the lock from its start, except in the code of the selector itself. */
    private record UnlockedSelector(IoHandler selector, ReentrantLock lock) implements IoHandler {
        @Override
        public void initialize() {
            // The loop begins again after an Error.
            if (!lock.isHeldByCurrentThread()) {
                lock.lock();
            }
            selector.initialize();
        }

        @Override
        public int run(IoHandlerContext context) {
            lock.unlock();
            try {
                return selector.run(new LockedContext(context, lock));
            } finally {
                lock.lock();
            }
        }

        @Override
        public IoRegistration register(IoHandle handle) throws Exception {
            return selector.register(new LockedHandle((NioIoHandle) handle, lock));
        }

        @Override
        public void wakeup() {
            selector.wakeup();
        }

        @Override
        public boolean isCompatible(Class<? extends IoHandle> type) {
            return selector.isCompatible(type);
        }

        @Override
        public void prepareToDestroy() {
            selector.prepareToDestroy();
        }

        @Override
        public void destroy() {
            selector.destroy();
        }
    }

    private record LockedContext(IoHandlerContext loop, ReentrantLock lock) implements IoHandlerContext {
        @Override
        public boolean canBlock() {
            return locked(loop::canBlock);
        }

        @Override
        public long delayNanos(long nowNs) {
            return locked(() -> loop.delayNanos(nowNs));
        }

        @Override
        public long deadlineNanos() {
            return locked(loop::deadlineNanos);
        }

        private <T> T locked(Supplier<T> read) {
            lock.lock();
            try {
                return read.get();
            } finally {
                lock.unlock();
            }
        }
    }

    private record LockedHandle(NioIoHandle channel, ReentrantLock lock) implements NioIoHandle {
        @Override
        public SelectableChannel selectableChannel() {
            return channel.selectableChannel();
        }

        @Override
        public void handle(IoRegistration registration, IoEvent event) {
            lock.lock();
            try {
                channel.handle(registration, event);
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void close() throws Exception {
            lock.lock();
            try {
                channel.close();
            } finally {
                lock.unlock();
            }
        }
    }
}
