package org.flotilladb.driver.keyspace;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.IntFunction;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.region.client.RowClaim;
import org.flotilladb.region.runtime.KvReader.Pair;

/** Requests the rows of a claim. A caller that wants more than it has announced gets them in growing parts. Used by one thread. */
final class ClaimCursor implements KeyCursor {
    private static final int MAX_PART_ROWS = 1024;

    private final RowClaim claim;
    private final IntFunction<List<Pair>> request;
    private Iterator<Pair> rows = Collections.emptyIterator();
    private Pair row;
    private long wantedRows;
    private long returnedRows;

    ClaimCursor(RowClaim claim, int count, IntFunction<List<Pair>> request) {
        this.claim = claim;
        this.wantedRows = Math.max(1, count);
        this.request = request;
    }

    @Override
    public boolean next() {
        while (!rows.hasNext()) {
            if (claim.isOver()) {
                return false;
            }
            wantedRows *= returnedRows < wantedRows ? 1 : 2;
            rows = request.apply((int) Math.min(MAX_PART_ROWS, wantedRows - returnedRows))
                    .iterator();
        }
        row = rows.next();
        returnedRows++;
        return true;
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
