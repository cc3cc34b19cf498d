package org.flotilladb.region.store.read;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.RowProgram;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;
import org.flotilladb.region.runtime.LocalReads;
import org.junit.jupiter.api.Test;

class ProgramScansTest {

    /** Each page has passed only deleted rows, and resumes at a key that is one byte longer. */
    private static final class DeletedRows implements LocalReads, RowProgram {
        @Override
        public Read get(byte[] key, long readTs) {
            return Read.ABSENT;
        }

        @Override
        public Page scan(byte[] start, byte[] end, boolean reverse, int limit, int maxBytes, long readTs) {
            return new Page(List.of(), Arrays.copyOf(start, start.length + 1), null);
        }

        @Override
        public boolean add(byte[] key, byte[] value) {
            return true;
        }

        @Override
        public byte[] result() {
            return new byte[0];
        }
    }

    @Test
    void requestEndsEarlyAmongDeletedRows() {
        DeletedRows rows = new DeletedRows();
        RegionResponse response = new ProgramScans(rows, program -> rows)
                .tryAnswer(RegionRequest.getDefaultInstance(), new byte[] {1}, () -> true);

        assertEquals(2, response.getScan().getResumeKey().size());
    }
}
