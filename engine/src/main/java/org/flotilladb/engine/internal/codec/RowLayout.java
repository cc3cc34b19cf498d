package org.flotilladb.engine.internal.codec;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/**
 * Where the columns of a table are in its stored rows. It lets ALTER TABLE leave the rows as they are. After {@code DROP COLUMN b} and
 * {@code ADD COLUMN d DEFAULT 7 FIRST} on a table (a, b, c), the columns (d, a, c) have the positions (3, 0, 2), and d is 7 in each row that
 * has only three values. No position is used twice. Immutable.
 */
public final class RowLayout {
    /** Each column is at its own index, and has values of its own type. Columns that a row lacks are NULL. */
    public static final RowLayout PLAIN = new RowLayout(null, null, 0, false);

    /** Each unused position costs a byte in each row. */
    private static final int MAX_UNUSED_POSITIONS = 1000;

    /** H2 stores the parameters of a table as names, which have at most 256 characters. */
    private static final int PARAMETER_BYTES = 120;

    /** Null for {@link #PLAIN}. */
    private final int[] positions;

    /** The encoded value of each column in the rows that end before its position; null for NULL. */
    private final byte[][] defaults;

    /** The number of positions that were ever used. */
    private final int width;

    private final boolean hasDroppedLobs;
    private final BitSet used = new BitSet();

    private RowLayout(int[] positions, byte[][] defaults, int width, boolean hasDroppedLobs) {
        this.positions = positions;
        this.defaults = defaults;
        this.width = width;
        this.hasDroppedLobs = hasDroppedLobs;
        if (positions != null) {
            IntStream.of(positions).forEach(used::set);
        }
    }

    /**
     * A column after ALTER TABLE.
     *
     * @param former its index before, or -1 if it is new
     * @param value of a new column in the existing rows, encoded; null for NULL
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Origin(int former, byte[] value) {}

    /**
     * Returns the layout after ALTER TABLE, or null if it would have too many unused positions.
     *
     * @param before the types of the columns before the statement
     * @param widens whether the rows have integers of a narrower type than their column
     */
    public RowLayout changed(TypeInfo[] before, List<Origin> columns, boolean widens) {
        int[] nextPositions = new int[columns.size()];
        byte[][] nextDefaults = new byte[columns.size()][];
        int nextWidth = isPlain() ? before.length : width;
        boolean staysPlain = isPlain() && !widens;
        BitSet dropped = new BitSet();
        dropped.set(0, before.length);
        for (int i = 0; i < nextPositions.length; i++) {
            int former = columns.get(i).former();
            nextPositions[i] = former < 0 ? nextWidth++ : position(former);
            nextDefaults[i] = former < 0 ? columns.get(i).value() : defaultOf(former);
            staysPlain &= nextPositions[i] == i && nextDefaults[i] == null;
            if (former >= 0) {
                dropped.clear(former);
            }
        }
        if (staysPlain && dropped.isEmpty()) {
            return PLAIN;
        }
        boolean dropsLobs = dropped.stream().anyMatch(i -> DataTypes.isLob(before[i].getValueType()));
        return nextWidth - columns.size() > MAX_UNUSED_POSITIONS
                ? null
                : new RowLayout(nextPositions, nextDefaults, nextWidth, hasDroppedLobs || dropsLobs);
    }

    public boolean isPlain() {
        return positions == null;
    }

    /** Also accepts the negative index of the row number, and returns it. */
    public int position(int column) {
        return positions == null || column < 0 ? column : positions[column];
    }

    /** Returns the encoded value of a column in the rows that end before it, or null for NULL. */
    public byte[] defaultOf(int column) {
        return positions == null ? null : defaults[column];
    }

    /** Whether old rows may name LOBs at unused positions. */
    public boolean hasDroppedLobs() {
        return hasDroppedLobs;
    }

    public boolean hasUnusedPositions() {
        return positions != null && width > positions.length;
    }

    boolean isUnused(int position) {
        return positions != null && !used.get(position);
    }

    /** Returns a stored value with the type of its column, if that has become a wider integer since. */
    public Value widened(Value stored, int columnType) {
        return positions != null && isNarrower(stored.getValueType(), columnType)
                ? stored.convertTo(columnType)
                : stored;
    }

    /** Whether both are integer types, and the second has more values. All integers have one encoding, in rows and in keys. */
    public static boolean isNarrower(int type, int other) {
        return type < other && KeyCodec.isWhole(type) && KeyCodec.isWhole(other);
    }

    /** Encodes a row from the values of the columns. */
    public byte[] encode(Value[] values) {
        if (positions == null) {
            return RowCodec.encode(values);
        }
        Value[] stored = new Value[width];
        for (int i = 0; i < positions.length; i++) {
            stored[positions[i]] = values[i];
        }
        return RowCodec.encode(stored);
    }

    // ---- as a part of a program or a definition
    // -----------------------------------------------------------------------

    /** Not for the plain layout, which needs no description. */
    public void write(RowWriter out) {
        out.number(width);
        out.write(hasDroppedLobs ? 1 : 0);
        out.number(positions.length);
        for (int i = 0; i < positions.length; i++) {
            out.number(positions[i]);
            out.block(defaults[i] == null ? new byte[0] : defaults[i]);
        }
    }

    /** Throws a RuntimeException if the bytes are no layout. */
    public static RowLayout read(RowReader in) {
        long width = in.number();
        boolean hasDroppedLobs = in.next() != 0;
        int[] positions = new int[in.count()];
        Objects.checkFromToIndex(positions.length, width, positions.length + MAX_UNUSED_POSITIONS);
        byte[][] defaults = new byte[positions.length][];
        for (int i = 0; i < positions.length; i++) {
            positions[i] = (int) Objects.checkIndex(in.number(), width);
            byte[] value = in.block();
            defaults[i] = value.length == 0 ? null : value;
        }
        return new RowLayout(positions, defaults, (int) width, hasDroppedLobs);
    }

    /** Returns the parameters of the table engine for a table with this layout. The first one is its {@link TableParameter}. */
    public List<String> parameters(long table) {
        List<String> parameters = new ArrayList<>(List.of(new TableParameter(table, !isPlain(), 0).text()));
        if (!isPlain()) {
            RowWriter out = new RowWriter();
            write(out);
            byte[] bytes = out.toBytes();
            for (int at = 0; at < bytes.length; at += PARAMETER_BYTES) {
                parameters.add(HexFormat.of().formatHex(bytes, at, Math.min(bytes.length, at + PARAMETER_BYTES)));
            }
        }
        return parameters;
    }

    /** The reverse of {@link #parameters}. */
    public static RowLayout of(List<String> parameters) {
        return TableParameter.parse(parameters.get(0)).hasLayout()
                ? read(new RowReader(
                        HexFormat.of().parseHex(String.join("", parameters.subList(1, parameters.size())))))
                : PLAIN;
    }
}
