package org.flotilladb.base;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.flotilladb.base.threads.Waits;
import org.flotilladb.base.threads.Workers;
import org.jspecify.annotations.Nullable;

/**
 * Sorts keys with their values, such as the entries of an index. What exceeds the memory goes to a temporary file in sorted parts, which are
 * merged at the end. Another thread sorts and writes each part while the next one fills. Filled by one thread.
 */
public final class SortedEntries implements AutoCloseable {
    private static final int MAX_READ_BYTES = 1 << 18;
    private static final int MIN_READ_BYTES = 1 << 12;

    /** Sorted entries in the file; at least one. */
    private record Part(long start, int count) {}

    private final int partBytes;
    private final Function<IOException, RuntimeException> failure;
    private final List<Part> parts = new ArrayList<>();
    private EntryBuffer buffer;

    /** Returns its buffer when the last part is in the file. */
    private Future<EntryBuffer> spill;

    /** Null while all entries are in memory. */
    private @Nullable TemporaryFile file;

    /** @param failure gives the exception for an error of the file */
    public SortedEntries(Function<IOException, RuntimeException> failure) {
        this((int) Math.min(32 << 20, Runtime.getRuntime().maxMemory() / 32), failure);
    }

    SortedEntries(int partBytes, Function<IOException, RuntimeException> failure) {
        this.partBytes = partBytes;
        this.failure = failure;
        this.buffer = new EntryBuffer(partBytes);
        this.spill = CompletableFuture.completedFuture(new EntryBuffer(partBytes));
    }

    public void add(byte[] key, byte[] value) {
        if (!buffer.add(key, value)) {
            startSpill();
            add(key, value);
        }
    }

    private void startSpill() {
        EntryBuffer full = buffer;
        buffer = awaitSpill();
        try {
            file = file != null ? file : new TemporaryFile(".index", TemporarySpace.unlimited());
        } catch (IOException e) {
            throw failure.apply(e);
        }
        parts.add(new Part(file.sizeBytes(), full.count()));
        OutputStream target = file.output("The sorted part");
        spill = Workers.onOwnThread("flotilla-sort", () -> {
            try (OutputStream out = new BufferedOutputStream(target, MAX_READ_BYTES)) {
                full.moveSortedTo(out);
            }
            return full;
        });
    }

    /** An interrupt stays set for the caller's next check. A part takes about a second. */
    private EntryBuffer awaitSpill() {
        try {
            return Waits.result(spill);
        } catch (InterruptedException e) {
            EntryBuffer free = awaitSpill();
            Thread.currentThread().interrupt();
            return free;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof IOException cause ? failure.apply(cause) : new IllegalStateException(e);
        }
    }

    /** Returns all entries in the order of their keys. Nothing may be added afterwards, but each call begins another pass. */
    public synchronized Iterator<Map.Entry<byte[], byte[]>> sorted() {
        if (file == null) {
            return buffer.sorted();
        }
        if (buffer.count() > 0) {
            startSpill();
            awaitSpill();
            // The merge needs their memory.
            buffer = new EntryBuffer(0);
            spill = CompletableFuture.completedFuture(buffer);
        }
        PriorityQueue<PartReader> open = new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.key, b.key));
        for (Part part : parts) {
            PartReader reader = new PartReader(part);
            reader.advance();
            open.add(reader);
        }
        return new Iterator<>() {
            @Override
            public boolean hasNext() {
                return !open.isEmpty();
            }

            @Override
            public Map.Entry<byte[], byte[]> next() {
                PartReader first = open.remove();
                Map.Entry<byte[], byte[]> entry = Map.entry(first.key, first.value);
                if (first.advance()) {
                    open.add(first);
                }
                return entry;
            }
        };
    }

    private final class PartReader {
        private final ByteBuffer head = ByteBuffer.allocate(EntryBuffer.HEAD_BYTES);
        private final DataInputStream in;
        private int left;
        private byte[] key = {};
        private byte[] value = {};

        PartReader(Part part) {
            this.left = part.count;
            this.in = new DataInputStream(new BufferedInputStream(
                    Objects.requireNonNull(file).input(part.start),
                    Math.clamp(partBytes / parts.size(), MIN_READ_BYTES, MAX_READ_BYTES)));
        }

        boolean advance() {
            if (left-- == 0) {
                return false;
            }
            try {
                in.readFully(head.array());
                key = new byte[head.getInt(0)];
                value = new byte[head.getInt(Integer.BYTES)];
                in.readFully(key);
                in.readFully(value);
                return true;
            } catch (IOException e) {
                throw failure.apply(e);
            }
        }
    }

    /** A part that is still being written fails unnoticed. */
    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }
}
