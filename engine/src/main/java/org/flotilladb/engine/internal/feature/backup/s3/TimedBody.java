package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.IOException;
import java.net.http.HttpTimeoutException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response. The JDK's own stream has no timeout, and ignores interrupts in Java 17. This one stays at most one delivery
 * ahead of the reader. One thread reads it.
 */
final class TimedBody implements Flow.Subscriber<List<ByteBuffer>> {
    private record Signal(
            List<ByteBuffer> buffers,
            boolean isLast,
            @Nullable Throwable failure) {}

    private final CompletableFuture<Flow.Subscription> subscription = new CompletableFuture<>();
    private final BlockingQueue<Signal> signals = new LinkedBlockingQueue<>();
    private Signal current = new Signal(List.of(), false, null);

    /** Returns a buffer with the next bytes, or null at the end. */
    @Nullable
    ByteBuffer next(long timeoutMs) throws IOException, InterruptedException {
        while (true) {
            for (ByteBuffer buffer : current.buffers()) {
                if (buffer.hasRemaining()) {
                    return buffer;
                }
            }
            if (current.failure() != null) {
                throw new IOException("the response broke off", current.failure());
            }
            if (current.isLast()) {
                return null;
            }
            Signal signal = signals.poll(timeoutMs, TimeUnit.MILLISECONDS);
            if (signal == null) {
                throw new HttpTimeoutException("response timed out");
            }
            current = signal;
            var unused = subscription.thenAccept(source -> source.request(1));
        }
    }

    /** Closes the connection, unless the body is complete and the connection can be reused. */
    void cancel() {
        if (!current.isLast()) {
            var unused = subscription.thenAccept(Flow.Subscription::cancel);
        }
    }

    @Override
    public void onSubscribe(Flow.Subscription source) {
        subscription.complete(source);
        source.request(1);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        signals.add(new Signal(buffers, false, null));
    }

    @Override
    public void onError(Throwable failure) {
        signals.add(new Signal(List.of(), true, failure));
    }

    @Override
    public void onComplete() {
        signals.add(new Signal(List.of(), true, null));
    }
}
