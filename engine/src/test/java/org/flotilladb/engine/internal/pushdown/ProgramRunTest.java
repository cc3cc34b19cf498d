package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.RowExpression.condition;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import org.flotilladb.base.RowProgram;
import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.KeyCodec;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.codec.StoredRow;
import org.flotilladb.engine.internal.pushdown.RowExpression.Operator;
import org.flotilladb.engine.keyspace.ResultCursor;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.table.Column;
import org.h2.table.IndexColumn;
import org.h2.value.CompareMode;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueInteger;
import org.h2.value.ValueNull;
import org.h2.value.ValueNumeric;
import org.h2.value.ValueVarchar;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Programs and rows come from clients, so a run must be bounded and safe for all bytes. */
@Timeout(300)
class ProgramRunTest {
    private static final long SEED = Long.getLong("flotilla.seed", 20261225L);
    private static final byte[] KEY = {1};
    private static final RowExpression NUMBER = RowExpression.column(0, Value.INTEGER);
    private static final RowExpression TEXT = RowExpression.column(1, Value.VARCHAR);
    private static final RowExpression DOUBLED =
            RowExpression.of(Operator.PLUS, Value.INTEGER, List.of(NUMBER, NUMBER));
    private static final ScanProgram PROGRAM = new ScanProgram(
            condition(Operator.LESS, RowExpression.constant(ValueNumeric.get(new BigDecimal("0.5"))), NUMBER),
            BitSet.valueOf(new byte[] {3}),
            true,
            List.of(TEXT),
            List.of(new RowAggregate(RowAggregate.Kind.SUM, DOUBLED), new RowAggregate(RowAggregate.Kind.MAX, TEXT)));

    /** Of the rows that {@link #row} makes, the number has become a BIGINT, the texts are dropped, and a first column is new. */
    private static final RowLayout LAYOUT = RowLayout.PLAIN.changed(
            new TypeInfo[] {TypeInfo.TYPE_INTEGER, TypeInfo.TYPE_VARCHAR, TypeInfo.TYPE_VARCHAR},
            List.of(new RowLayout.Origin(-1, encoded(ValueVarchar.get("new"))), new RowLayout.Origin(0, null)),
            true);

    /** Groups by both columns, if the first is 'new'. */
    private static final ScanProgram WIDENED = new ScanProgram(
                    condition(
                            Operator.EQUAL,
                            RowExpression.column(0, Value.VARCHAR),
                            RowExpression.constant(ValueVarchar.get("new"))),
                    BitSet.valueOf(new byte[] {3}),
                    true,
                    List.of(RowExpression.column(0, Value.VARCHAR), RowExpression.column(1, Value.BIGINT)),
                    List.of(new RowAggregate(RowAggregate.Kind.SUM, RowExpression.column(1, Value.BIGINT))))
            .with(LAYOUT);

    private static byte[] encoded(Value value) {
        RowWriter out = new RowWriter();
        RowCodec.write(out, value);
        return out.toBytes();
    }

    private static byte[] row(int number, String text) {
        return RowCodec.encode(
                new Value[] {ValueInteger.get(number), ValueVarchar.get(text), ValueVarchar.get("unused")});
    }

    private static byte[] damaged(byte[] bytes, Random random) {
        byte[] copy =
                Arrays.copyOf(bytes, random.nextInt(4) == 0 ? 1 + random.nextInt(2 * bytes.length) : bytes.length);
        for (int left = random.nextInt(3); left >= 0; left--) {
            copy[random.nextInt(copy.length)] = (byte) random.nextInt(random.nextBoolean() ? 42 : 256);
        }
        return copy;
    }

    @Test
    void damagedProgramIsRejectedOrRunsOnDamagedRows() {
        System.out.println("ProgramRunTest: -Dflotilla.seed=" + SEED);
        Random random = new Random(SEED);
        IndexColumn[] columns = {
            new IndexColumn(new Column("N", TypeInfo.TYPE_INTEGER)),
            new IndexColumn(new Column("T", TypeInfo.TYPE_VARCHAR))
        };
        EntryLayout entries = new KeyCodec(columns, CompareMode.getInstance(null, 0)).layout(0, new int[] {0, 1}, 2);
        RowOrder order = new RowOrder(List.of(new RowOrder.Key(TEXT, 0)), 2);
        List<byte[]> programs = List.of(
                PROGRAM.encode(),
                WIDENED.encode(),
                new ScanProgram(like("%a_"), null, true, PROGRAM.groupBy(), PROGRAM.aggregates(), entries, null)
                        .encode(),
                new ScanProgram(like("a%"), null, false, List.of(), List.of(), null, order).encode(),
                PrefixRun.encode(List.of(KEY, new byte[] {2}), 3));
        int accepted = 0;
        for (int i = 0; i < 20_000; i++) {
            RowProgram run;
            try {
                run = ProgramRun.of(damaged(programs.get(i % programs.size()), random));
            } catch (IllegalArgumentException e) {
                continue;
            }
            accepted++;
            for (int j = 0; j < 10; j++) {
                run.add(
                        damaged(new byte[] {2, (byte) 0x81, 7, 2, 97, 0, 1}, random),
                        j % 2 == 0 ? row(j, "a") : damaged(row(j, "a"), random));
            }
            ProgramResult.decode(run.result());
        }
        assertTrue(accepted > 100, accepted + " programs were valid");
    }

    private static RowExpression like(String pattern) {
        return condition(Operator.LIKE, TEXT, RowExpression.constant(ValueVarchar.get(pattern)));
    }

    @Test
    void rowForWhichLikeTakesLongIsLeftToTheClient() {
        ScanProgram program = new ScanProgram(like("%" + "a".repeat(500) + "b"), null, false, List.of(), List.of());
        RowProgram run = new ProgramRun(program);
        run.add(KEY, row(1, "a".repeat(100)));
        run.add(KEY, row(2, "a".repeat(10_000)));
        assertEquals(1, ProgramResult.decode(run.result()).rows().size());
    }

    @Test
    void equalRowsOfDifferentLayoutsFormOneGroup() {
        RowProgram run = ProgramRun.of(WIDENED.encode());
        run.add(KEY, row(5, "a"));
        run.add(KEY, LAYOUT.encode(new Value[] {ValueVarchar.get("new"), ValueBigint.get(5)}));
        run.add(KEY, LAYOUT.encode(new Value[] {ValueNull.INSTANCE, ValueBigint.get(5)}));
        run.add(KEY, row(5, "b"));

        List<ProgramResult.ResultRow> rows = ProgramResult.decode(run.result()).rows();
        assertEquals(1, rows.size());
        assertEquals(10, rows.get(0).others().get(0).value().getLong());
        TypeInfo[] types = {TypeInfo.TYPE_VARCHAR, TypeInfo.TYPE_BIGINT};
        assertArrayEquals(
                new Value[] {ValueVarchar.get("new"), ValueBigint.get(5)},
                new StoredRow(0, rows.get(0).value(), types, LAYOUT, null, null).getValueList());
    }

    @Test
    void deeplyNestedProgramIsRejected() {
        RowWriter out = new RowWriter();
        out.write(1);
        out.write(0);
        for (int i = 0; i < 5000; i++) {
            out.write(List.of(Operator.values()).indexOf(Operator.NOT));
            out.write(Value.BOOLEAN);
            out.number(1);
        }
        assertThrows(IllegalArgumentException.class, () -> ProgramRun.of(out.toBytes()));
    }

    @Test
    void rowThatOverflowsIsReturnedWholeAndEndsTheGroups() {
        RowProgram run = ProgramRun.of(PROGRAM.encode());
        for (int number : new int[] {0, 1, 2, 3, Integer.MAX_VALUE, 4}) {
            run.add(KEY, row(number, "a"));
        }

        List<ProgramResult.ResultRow> rows = ProgramResult.decode(run.result()).rows();
        assertEquals(3, rows.size());
        assertEquals(10, rows.get(0).others().get(0).value().getLong());
        assertArrayEquals(row(Integer.MAX_VALUE, "a"), rows.get(1).value());
    }

    @Test
    void runEndsWhenItsGroupsFillTheResult() {
        RowProgram run = ProgramRun.of(PROGRAM.encode());
        int groups = 1;
        while (run.add(KEY, row(1, "group " + groups))) {
            assertTrue(groups++ < 10_000);
        }
        assertTrue(run.result().length < 1 << 20);
    }

    @Test
    void sumsThatDoublesWouldRoundAreReplacedByRows() throws SQLException {
        RowWriter result = new RowWriter();
        result.number(ResultRows.MAX_EXACT_MAGNITUDE);
        result.number(1);
        result.block(KEY);
        result.block(row(1, "partial"));
        result.number(0);
        try (Connection h2 = DriverManager.getConnection("jdbc:h2:mem:")) {
            SessionLocal session =
                    (SessionLocal) h2.unwrap(JdbcConnection.class).getSession();
            ResultRows rows = new ResultRows(
                    session,
                    new OnePosition(null, result.toBytes()),
                    key -> new OnePosition(key, null),
                    isPartial -> {});

            assertArrayEquals(row(1, "plain"), rows.next().value());
            assertNull(rows.next());
            assertFalse(rows.isExact());
        }
    }

    private static final class OnePosition implements ResultCursor {
        private final byte[] key;
        private final byte[] result;
        private int calls;

        OnePosition(byte[] key, byte[] result) {
            this.key = key;
            this.result = result;
        }

        @Override
        public boolean next() {
            return calls++ == 0;
        }

        @Override
        public byte[] result() {
            return result;
        }

        @Override
        public byte[] key() {
            return key;
        }

        @Override
        public byte[] value() {
            return row(1, "plain");
        }
    }
}
