package org.flotilladb.proto;

import java.util.concurrent.CompletableFuture;

/** Lets a thread that is about to wait for a response read the connection itself, if its transport offers this. */
public final class ResponseWait {
    private static final ThreadLocal<Reader> OFFERED = new ThreadLocal<>();

    /** Reads responses on the calling thread. */
    public interface Reader {
        /** Returns when the future is complete or the thread is interrupted, or earlier if another thread reads. */
        void readUntil(CompletableFuture<?> future);
    }

    private ResponseWait() {}

    /** Called by a transport on the thread that sends a request. */
    public static void offer(Reader reader) {
        OFFERED.set(reader);
    }

    /** Accepts the offer of the last request, if there is one. Afterwards the caller waits for the future as usual. */
    public static void begin(CompletableFuture<?> future) {
        Reader reader = future.isDone() ? null : OFFERED.get();
        if (reader != null) {
            OFFERED.set(null);
            reader.readUntil(future);
        }
    }
}
