package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/** The columns of one encoded row after another. A column is located and decoded when a program needs it. Not thread-safe. */
class RowColumns {
    private static final int FIRST_POSITIONS = 16;
    private static final byte[] NULL = {Value.NULL};

    private final RowLayout layout;
    private byte[] bytes;
    private RowReader in;

    /** The number of encoded values. */
    private int storedCount;

    /** The last position whose offset is known. */
    private int located;

    private int[] offsets = new int[FIRST_POSITIONS];
    private int decodedColumn;
    private Value decoded;

    RowColumns(RowLayout layout) {
        this.layout = layout;
    }

    void moveTo(byte[] key, byte[] row) {
        bytes = row;
        in = new RowReader(row);
        storedCount = RowCodec.readHead(in);
        offsets[0] = in.position();
        located = 0;
        decodedColumn = -1;
    }

    private int offset(int position) {
        if (position > located) {
            if (position >= offsets.length) {
                offsets = Arrays.copyOf(offsets, 2 * position);
            }
            in.moveTo(offsets[located]);
            while (located < position) {
                RowCodec.skip(in);
                offsets[++located] = in.position();
            }
        }
        return offsets[position];
    }

    boolean isNull(int column) {
        int position = layout.position(column);
        return position < storedCount ? bytes[offset(position)] == Value.NULL : layout.defaultOf(column) == null;
    }

    Value value(int column, int type) {
        if (column != decodedColumn) {
            decoded = isNull(column) ? ValueNull.INSTANCE : layout.widened(decode(column), type);
            decodedColumn = column;
        }
        require(decoded == ValueNull.INSTANCE || decoded.getValueType() == type, "a value of another type");
        return decoded;
    }

    /** Reads a NUMERIC whose digits fit a long, without an object. Returns false for all other values. */
    boolean readsSmallDecimal(int column, SmallDecimal target) {
        int position = layout.position(column);
        if (position >= storedCount || bytes[offset(position)] != Value.NUMERIC) {
            return false;
        }
        in.moveTo(offsets[position] + 1);
        long scale = in.signed();
        if (scale < 0 || scale > SmallDecimal.MAX_SCALE || in.peek() == 0 || in.peek() > Long.BYTES) {
            return false;
        }
        target.scale = (int) scale;
        target.unscaled = in.shortBlock();
        return true;
    }

    /** The place for one such value after another. */
    static final class SmallDecimal {
        static final int MAX_SCALE = 18;

        long unscaled;
        int scale;
    }

    private Value decode(int column) {
        int position = layout.position(column);
        if (position >= storedCount) {
            return ProgramValues.read(new RowReader(layout.defaultOf(column)));
        }
        in.moveTo(offset(position));
        return ProgramValues.read(in);
    }

    /** Appends the encoded value of a column. Equal integers get equal bytes, whatever type they had when they were stored. */
    void copy(int column, int type, RowWriter out) {
        int position = layout.position(column);
        boolean isStored = position < storedCount;
        byte[] source = isStored ? bytes : Objects.requireNonNullElse(layout.defaultOf(column), NULL);
        int start = isStored ? offset(position) : 0;
        int end = isStored ? offset(position + 1) : source.length;
        out.write(RowLayout.isNarrower(source[start], type) ? type : source[start]);
        out.append(source, start + 1, end - start - 1);
    }

    /** The row with NULL at all other positions. */
    byte[] project(BitSet positions) {
        int count = Math.min(storedCount, positions.length());
        RowWriter out = new RowWriter();
        out.write(bytes[0]);
        out.number(count);
        for (int position = 0; position < count; position++) {
            if (positions.get(position)) {
                int start = offset(position);
                out.append(bytes, start, offset(position + 1) - start);
            } else {
                out.write(Value.NULL);
            }
        }
        return out.toBytes();
    }
}
