package org.flotilladb.region.store.read;

import com.google.protobuf.UnsafeByteOperations;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.RowProgram;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.proto.ScanRequest;
import org.flotilladb.region.runtime.KvReader.Pair;
import org.flotilladb.region.runtime.LocalReads;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.store.common.RegionErrors;
import org.flotilladb.region.store.txn.ScanPages;
import org.jspecify.annotations.Nullable;

/**
 * Serves scans with a {@link RowProgram} on the calling thread. The program receives the pages of ordinary local reads, so it sees only
 * rows that have passed their checks. Safe for use by many threads.
 */
final class ProgramScans {
    /** With the next three, limits a request to a few milliseconds. Other long reads wait for the same threads. */
    private static final int PAGE_ROWS = 1024;

    private static final int MAX_PAGES = 1024;
    private static final int MAX_ROWS = 16 * PAGE_ROWS;
    private static final long MAX_BYTES = 16 << 20;
    private static final int PAGE_BYTES = 1 << 20;

    /** A page that is not full has passed thousands of deleted rows, which the history keeps for an hour. */
    private static final int MAX_SPARSE_PAGES = 2;

    private final LocalReads reader;
    private final RowProgram.Loader programs;

    ProgramScans(LocalReads reader, RowProgram.Loader programs) {
        this.reader = reader;
        this.programs = programs;
    }

    /**
     * Returns null if the loop must execute the scan, for example because its first row is locked.
     *
     * @param end of the part of the range that is in the Region
     * @param hasSameRange whether the Region still has the range that the client knows
     */
    @Nullable
    RegionResponse tryAnswer(RegionRequest request, byte[] end, BooleanSupplier hasSameRange) {
        RowProgram program;
        try {
            program = programs.load(request.getRowProgram().toByteArray());
        } catch (IllegalArgumentException e) {
            return RegionErrors.changeRefused("invalid row program in SCAN: " + e.getMessage());
        }
        byte[] start = request.getScan().getStart().toByteArray();
        byte[] resumeKey = run(program, request.getScan(), start, end);
        if (Arrays.equals(resumeKey, start) || !hasSameRange.getAsBoolean()) {
            return null;
        }
        return RegionResponse.newBuilder()
                .setScan(ScanPages.response(new Page(List.of(), resumeKey, null)))
                .setProgramResult(UnsafeByteOperations.unsafeWrap(program.result()))
                .build();
    }

    /** Returns the key from which the program has not seen the rows, or null at the end. */
    private byte @Nullable [] run(RowProgram program, ScanRequest scan, byte[] start, byte[] end) {
        int rowsLeft = scan.getLimit() <= 0 ? MAX_ROWS : Math.min(scan.getLimit(), MAX_ROWS);
        int pageRows = Math.min(program.pageRows(), PAGE_ROWS);
        long bytesLeft = MAX_BYTES;
        byte[] from = start;
        int sparseLeft = MAX_SPARSE_PAGES;
        for (int pages = 0;
                pages < MAX_PAGES && rowsLeft > 0 && bytesLeft > 0 && sparseLeft > 0 && from != null;
                pages++) {
            long bytesBefore = bytesLeft;
            boolean counts = program.needsOnlyCount();
            int limit = Math.min(rowsLeft, pageRows);
            Page page =
                    reader.scan(from, end, false, limit, counts ? LocalReads.ONLY_COUNT : PAGE_BYTES, scan.getReadTs());
            if (page == Page.NOT_SERVED || page.locked() != null) {
                break;
            }
            List<Pair> rows = page.rows();
            if (counts) {
                program.addCount(rows.size());
            }
            for (int i = 0; !counts && i < rows.size(); i++) {
                bytesLeft -= rows.get(i).key().length + rows.get(i).value().length;
                if (!program.add(rows.get(i).key(), rows.get(i).value())) {
                    return i + 1 < rows.size() ? rows.get(i + 1).key() : page.resumeKey();
                }
            }
            rowsLeft -= Math.min(rows.size(), limit);
            sparseLeft -= rows.size() < limit && bytesBefore - bytesLeft < PAGE_BYTES / 2 ? 1 : 0;
            from = page.resumeKey();
            byte[] wanted = from == null ? null : program.nextKey();
            if (wanted != null && Arrays.compareUnsigned(wanted, from) > 0) {
                from = Arrays.compareUnsigned(wanted, end) < 0 ? wanted : null;
            }
        }
        return from;
    }
}
