package org.flotilladb.proto;

import java.lang.ref.WeakReference;
import java.util.concurrent.CompletableFuture;

/** Lets a thread that is about to wait for a response read the connection itself, if its transport offers this. */
public final class ResponseWait {
    /** Weak, because the thread may outlive the classes of the reader. */
    private static final ThreadLocal<WeakReference<Reader>> OFFERED = new ThreadLocal<>();

    /** Reads responses on the calling thread. */
    public interface Reader {
        /** Returns when the future is complete or the thread is interrupted, or earlier if another thread reads. */
        void readUntil(CompletableFuture<?> future);
    }

    private ResponseWait() {}

    /** Called by a transport on the thread that sends a request. */
    public static void offer(Reader reader) {
        OFFERED.set(new WeakReference<>(reader));
    }

    /** Accepts the offer of the last request, if there is one. Afterwards the caller waits for the future as usual. */
    public static void begin(CompletableFuture<?> future) {
        WeakReference<Reader> offered = future.isDone() ? null : OFFERED.get();
        Reader reader = offered == null ? null : offered.get();
        if (reader != null) {
            OFFERED.set(null);
            reader.readUntil(future);
        }
    }
}
