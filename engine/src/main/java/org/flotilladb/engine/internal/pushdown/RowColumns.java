package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.Arrays;
import java.util.BitSet;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/** The columns of one encoded row after another. A column is located and decoded when a program needs it. Not thread-safe. */
class RowColumns {
    private static final int FIRST_COLUMNS = 16;

    private byte[] bytes;
    private RowReader in;
    /** The number of encoded columns. Further columns are NULL. */
    private int storedCount;
    /** The last column whose offset is known. */
    private int located;

    private int[] offsets = new int[FIRST_COLUMNS];
    private int decodedColumn;
    private Value decoded;

    void moveTo(byte[] key, byte[] row) {
        bytes = row;
        in = new RowReader(row);
        storedCount = RowCodec.readHead(in);
        offsets[0] = in.position();
        located = 0;
        decodedColumn = -1;
    }

    private int offset(int column) {
        if (column > located) {
            if (column >= offsets.length) {
                offsets = Arrays.copyOf(offsets, 2 * column);
            }
            in.moveTo(offsets[located]);
            while (located < column) {
                RowCodec.skip(in);
                offsets[++located] = in.position();
            }
        }
        return offsets[column];
    }

    boolean isNull(int column) {
        return column >= storedCount || bytes[offset(column)] == Value.NULL;
    }

    Value value(int column, int type) {
        if (column != decodedColumn) {
            decoded = isNull(column) ? ValueNull.INSTANCE : decode(column);
            decodedColumn = column;
        }
        require(decoded == ValueNull.INSTANCE || decoded.getValueType() == type, "a value of another type");
        return decoded;
    }

    private Value decode(int column) {
        in.moveTo(offset(column));
        return ProgramValues.read(in);
    }

    /** Appends the encoded value of a column. */
    void copy(int column, RowWriter out) {
        if (column >= storedCount) {
            out.write(Value.NULL);
        } else {
            int start = offset(column);
            out.append(bytes, start, offset(column + 1) - start);
        }
    }

    /** The row with NULL in all other columns. */
    byte[] project(BitSet columns) {
        int count = Math.min(storedCount, columns.length());
        RowWriter out = new RowWriter();
        out.write(bytes[0]);
        out.number(count);
        for (int column = 0; column < count; column++) {
            if (columns.get(column)) {
                copy(column, out);
            } else {
                out.write(Value.NULL);
            }
        }
        return out.toBytes();
    }
}
