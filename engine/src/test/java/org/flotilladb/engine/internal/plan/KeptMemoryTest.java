package org.flotilladb.engine.internal.plan;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.h2.result.Row;
import org.h2.value.Value;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Hash tables stay within their share of the heap. Other tests would find no memory meanwhile. */
@Isolated
class KeptMemoryTest {
    private static final int LARGE_ROW_BYTES = 1 << 20;

    private final KeptMemory memory = new KeptMemory();

    @AfterEach
    void close() {
        memory.close();
    }

    /** The row only claims its size. */
    private static Row largeRow(long number) {
        return Row.get(new Value[0], LARGE_ROW_BYTES, number);
    }

    @Test
    void statementsShareTheLimitOfTheProcessUntilTheyEnd() {
        KeptMemory second = new KeptMemory();
        KeptMemory third = new KeptMemory();
        try {
            assertTrue(memory.take(KeptMemory.MAX_STATEMENT_BYTES));
            assertFalse(memory.take(1));
            assertTrue(second.take(KeptMemory.MAX_STATEMENT_BYTES));
            assertFalse(third.take(1));
            second.close();
            assertTrue(third.take(1));
        } finally {
            second.close();
            third.close();
        }
    }

    @Test
    void tableKeepsOnlyNumbersWhenItsRowsDoNotFit() {
        RowHashTable table = new RowHashTable(memory, true);
        int rows = (int) (2 * KeptMemory.MAX_STATEMENT_BYTES / LARGE_ROW_BYTES);
        for (int number = 0; number < rows; number++) {
            assertTrue(table.add(number % 7, largeRow(number)));
        }
        table.link();
        int slot = table.after(table.first(3));
        assertNull(table.row(slot));
        assertEquals(10, table.number(slot));
        assertTrue(memory.take(KeptMemory.MAX_STATEMENT_BYTES / 2));
    }

    @Test
    void tableOfAViewIsGivenUpWhenItsRowsDoNotFit() {
        RowHashTable table = new RowHashTable(memory, false);
        int added = 0;
        while (table.add(added, largeRow(added))) {
            added++;
        }
        assertTrue((long) added * LARGE_ROW_BYTES <= KeptMemory.MAX_STATEMENT_BYTES);
        table.release();
        assertTrue(memory.take(KeptMemory.MAX_STATEMENT_BYTES / 2));
    }
}
