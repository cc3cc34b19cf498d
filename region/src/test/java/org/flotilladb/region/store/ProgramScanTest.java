package org.flotilladb.region.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.RowProgram;
import org.flotilladb.region.client.PushdownReads;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.client.read.PushdownPage;
import org.flotilladb.region.runtime.LocalReads.Page;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A Store passes the rows of a scan to a program, within limits, and rejects invalid programs. */
@Timeout(value = 30, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ProgramScanTest {
    private static final StoreSettings SETTINGS = EmbeddedStore.SETTINGS.withRowPrograms(CountRows::new);
    private static final byte[] END = {1};
    private static final int MAX_BYTES = 1 << 20;

    /** Counts rows. The program is the count at which the result is full. */
    private static final class CountRows implements RowProgram {
        private final int most;
        private int count;

        CountRows(byte[] program) {
            if (program.length != Integer.BYTES) {
                throw new IllegalArgumentException("it is no number");
            }
            most = ByteBuffer.wrap(program).getInt();
        }

        @Override
        public boolean add(byte[] key, byte[] value) {
            return ++count < most;
        }

        @Override
        public byte[] result() {
            return number(count);
        }
    }

    /** Counts the rows that it sees, and wants every thousandth. */
    private static final class JumpOverRows implements RowProgram {
        private int count;
        private int last;

        @Override
        public boolean add(byte[] key, byte[] value) {
            count++;
            last = ByteBuffer.wrap(key).getInt();
            return true;
        }

        @Override
        public byte[] nextKey() {
            return last < 2000 ? number(last + 1000) : END;
        }

        @Override
        public int pageRows() {
            return 1;
        }

        @Override
        public byte[] result() {
            return number(count);
        }
    }

    @Test
    void scanJumpsToTheKeysThatItsProgramWants() throws Exception {
        try (EmbeddedStore db = open(SETTINGS.withRowPrograms(program -> new JumpOverRows()), 2500)) {
            PushdownPage page = evaluate(db, 0, number(0));
            assertArrayEquals(number(3), page.result());
            assertNull(page.page().resumeKey());
        }
    }

    @Test
    void largePagesOfARemoteClientHaveAllRows() throws Exception {
        try (EmbeddedStore db = open(SETTINGS, 1000)) {
            // After this, the loop no longer answers.
            evaluate(db, 0, number(1));
            Page page = clientWithoutNode(db)
                    .begin(false)
                    .scan(number(0), END, false, 600, MAX_BYTES)
                    .join();
            assertEquals(600, page.rows().size());
            assertArrayEquals(number(599), page.rows().get(599).key());
            assertArrayEquals("row".getBytes(UTF_8), page.rows().get(599).value());
            assertArrayEquals(number(600), page.resumeKey());
        }
    }

    private static byte[] number(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private static EmbeddedStore open(StoreSettings settings, int rowCount) {
        EmbeddedStore db = EmbeddedStore.open("memory", null, settings);
        Transaction writer = db.client.begin(false);
        for (int i = 0; i < rowCount; i++) {
            writer.put(number(i), "row".getBytes(UTF_8));
        }
        writer.commit().join();
        return db;
    }

    private static TransactionClient clientWithoutNode(EmbeddedStore db) {
        LocalTransport transport = new LocalTransport(null);
        transport.register(EmbeddedStore.ADDRESS, db.store);
        return new TransactionClient(
                ClientSettings.of(List.of(EmbeddedStore.ADDRESS)),
                new ClientEnvironment(new SystemClock(), db.scheduler, new SeededRandom(9), transport, null));
    }

    /** Repeats the request while the loop answers it, which happens until the Store knows a recent timestamp. */
    private static PushdownPage evaluate(EmbeddedStore db, int limit, byte[] program) {
        Transaction reader = clientWithoutNode(db).begin(false);
        PushdownReads reads = new PushdownReads(reader, reader.readTs().join());
        while (true) {
            PushdownPage page =
                    reads.evaluate(number(0), END, limit, MAX_BYTES, program).join();
            if (page.result() != null || Thread.currentThread().isInterrupted()) {
                return page;
            }
        }
    }

    private static void assertEndsAfter(int rowCount, PushdownPage page) {
        assertArrayEquals(number(rowCount), page.result());
        assertArrayEquals(number(rowCount), page.page().resumeKey());
        assertEquals(List.of(), page.page().rows());
    }

    @Test
    void requestEndsAtItsLimitAtAFullResultAndAtTheLimitOfTheStore() {
        try (EmbeddedStore db = open(SETTINGS, 17_000)) {
            assertEndsAfter(1500, evaluate(db, 1500, number(Integer.MAX_VALUE)));
            assertEndsAfter(7, evaluate(db, 0, number(7)));
            assertEndsAfter(1024, evaluate(db, 0, number(1024)));
            assertEndsAfter(16_384, evaluate(db, 0, number(Integer.MAX_VALUE)));
        }
    }

    @Test
    void invalidProgramFailsItsRequestOnly() {
        try (EmbeddedStore db = open(SETTINGS, 10)) {
            CompletionException failure = assertThrows(CompletionException.class, () -> evaluate(db, 0, new byte[0]));

            assertEquals(FailureKind.REFUSED, ((ClientException) failure.getCause()).kind());
            assertArrayEquals(number(10), evaluate(db, 0, number(99)).result());
            assertNull(db.store.failure());
        }
    }

    @Test
    void storeWithoutProgramsReturnsTheRows() {
        try (EmbeddedStore db = open(EmbeddedStore.SETTINGS, 10)) {
            Transaction reader = clientWithoutNode(db).begin(false);
            PushdownPage page = new PushdownReads(reader, reader.readTs().join())
                    .evaluate(number(0), END, 0, MAX_BYTES, number(99))
                    .join();

            assertNull(page.result());
            assertEquals(10, page.page().rows().size());
        }
    }
}
