package org.flotilladb.driver.keyspace;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.base.threads.Mishaps;
import org.flotilladb.engine.keyspace.ResultCursor;
import org.flotilladb.region.client.PushdownReads;
import org.flotilladb.region.client.read.PushdownPage;
import org.flotilladb.region.runtime.KvReader.Pair;

/**
 * Scans a range with a program, in several parts at the same time, and returns the results in key order. Only {@link #next} sends
 * requests, so a cursor that is abandoned causes no further work. Used by one thread.
 */
final class ProgramCursor implements ResultCursor {
    private static final int FIRST_REQUEST_ROWS = 128;
    private static final int MAX_REQUEST_ROWS = 16_384;
    private static final int MAX_PAGE_BYTES = 1 << 20;
    private static final int MAX_PARTS = 32;
    /** So many parts at the front work at the same time. Later Regions soon wait for them, if they are large. */
    private static final int MAX_CUT_PARTS = 8;

    /** A part receives no request while its unused responses have this size. */
    private static final int MAX_UNUSED_BYTES = 256 << 10;

    private static final int RESPONSE_OVERHEAD_BYTES = 256;

    private record Response(byte[] start, byte[] end, PushdownPage content, long sizeBytes) {}

    /** A part of the range that was in one Region when its scan began. */
    private static final class Part {
        private byte[] end;
        private final ArrayDeque<Response> unused = new ArrayDeque<>();
        /** The first key that no response covers; null at the end. */
        private byte[] from;

        private CompletableFuture<PushdownPage> request;

        /** After a mishap, the response may never come. */
        private long requestEpoch;

        private long unusedBytes;

        Part(byte[] from, byte[] end) {
            this.from = from;
            this.end = end;
        }
    }

    private final MeasuredCalls calls;
    private final PushdownReads reads;
    private final byte[] program;
    private final byte[] end;
    private final List<Part> parts = new ArrayList<>();
    /** The first key that belongs to no part yet. */
    private byte[] unassigned;

    private int requestRows;

    /** Grows with the scan, so that a short one sends no requests beyond its last row. */
    private int wantedParts;

    private Iterator<Pair> rows = Collections.emptyIterator();
    private Pair row;
    private byte[] result;

    /** @param limitHint the rows of the first request, or 0; later requests grow */
    ProgramCursor(MeasuredCalls calls, PushdownReads reads, byte[] program, byte[] start, byte[] end, int limitHint) {
        this.calls = calls;
        this.reads = reads;
        this.program = program;
        this.unassigned = start;
        this.end = end;
        this.requestRows = limitHint > 0 ? Math.min(limitHint, MAX_REQUEST_ROWS) : FIRST_REQUEST_ROWS;
    }

    @Override
    public boolean next() {
        result = null;
        while (!rows.hasNext()) {
            calls.checkCanceled();
            Response response = nextResponse();
            if (response == null) {
                return false;
            }
            reads.markRead(response.start(), response.end());
            requestRows = Math.min(MAX_REQUEST_ROWS, requestRows * 4);
            result = response.content().result();
            if (result != null) {
                return true;
            }
            rows = response.content().page().rows().iterator();
        }
        row = rows.next();
        return true;
    }

    private Response nextResponse() {
        while (true) {
            addParts();
            if (parts.isEmpty()) {
                return null;
            }
            for (int i = 0; i < parts.size(); i++) {
                receive(i);
            }
            Part first = parts.get(0);
            Response response = first.unused.poll();
            if (response == null && first.from == null) {
                parts.remove(0);
                continue;
            }
            first.unusedBytes -= response == null ? 0 : response.sizeBytes();
            if (response == null || readsAhead()) {
                parts.forEach(this::send);
            }
            if (response != null) {
                return response;
            }
            calls.await(CompletableFuture.anyOf(parts.stream()
                    .map(part -> part.request)
                    .filter(Objects::nonNull)
                    .toArray(CompletableFuture<?>[]::new)));
        }
    }

    /** A scan that has come so far will probably continue. */
    private boolean readsAhead() {
        return requestRows == MAX_REQUEST_ROWS;
    }

    private void addParts() {
        while (parts.size() < (readsAhead() ? MAX_PARTS : 1) && Arrays.compareUnsigned(unassigned, end) < 0) {
            byte[] partEnd = calls.await(reads.endInRegion(unassigned, end));
            parts.add(new Part(unassigned, partEnd));
            unassigned = partEnd;
        }
    }

    private void send(Part part) {
        boolean isPending = part.request != null && part.requestEpoch == Mishaps.epoch();
        if (!isPending && part.from != null && part.unusedBytes < MAX_UNUSED_BYTES) {
            part.requestEpoch = Mishaps.epoch();
            part.request = reads.evaluate(part.from, part.end, requestRows, MAX_PAGE_BYTES, program);
        }
    }

    private void receive(int index) {
        Part part = parts.get(index);
        if (part.request == null || !part.request.isDone()) {
            return;
        }
        PushdownPage content = calls.await(part.request);
        part.request = null;
        long sizeBytes = RESPONSE_OVERHEAD_BYTES + (content.result() == null ? 0 : content.result().length);
        for (Pair each : content.page().rows()) {
            sizeBytes += each.key().length + each.value().length;
        }
        byte[] resumeKey = content.page().resumeKey();
        part.unused.add(new Response(part.from, resumeKey == null ? part.end : resumeKey, content, sizeBytes));
        part.unusedBytes += sizeBytes;
        byte[] answeredFrom = part.from;
        part.from = resumeKey;
        // Large results keep the client busy, and rows without a result have met a lock.
        if (resumeKey != null && readsAhead() && content.result() != null && sizeBytes < MAX_UNUSED_BYTES) {
            cut(index, answeredFrom);
        }
    }

    /**
     * Cuts parts from the rest of a part, each as wide as its last response, so that one Store uses several processors. Unevenly
     * spread keys only cost empty requests, because the parts always cover the range.
     */
    private void cut(int index, byte[] answeredFrom) {
        Part part = parts.get(index);
        byte[] partEnd = part.end;
        int last = index;
        wantedParts = Math.min(MAX_CUT_PARTS, wantedParts + 1);
        int count = Math.min(wantedParts - index - 1, MAX_PARTS + MAX_CUT_PARTS - parts.size());
        for (byte[] key : KeySteps.after(answeredFrom, part.from, partEnd, count)) {
            parts.get(last).end = key;
            parts.add(++last, new Part(key, partEnd));
        }
    }

    @Override
    public byte[] result() {
        return result;
    }

    @Override
    public byte[] key() {
        return row.key();
    }

    @Override
    public byte[] value() {
        return row.value();
    }
}
