package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import org.flotilladb.engine.internal.codec.EntryLayout;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/** The columns of one index entry after another. Not thread-safe. */
final class EntryColumns extends RowColumns {
    private final EntryLayout layout;
    private byte[] key;
    private byte[] number;

    EntryColumns(EntryLayout layout) {
        super(RowLayout.PLAIN);
        this.layout = layout;
    }

    @Override
    void moveTo(byte[] entryKey, byte[] value) {
        key = entryKey;
        number = value;
    }

    private Value read(int column) {
        Value value = layout.read(key, number, column, EntryLayout.Fidelity.EQUAL, null);
        require(value != null, "a column that the entry lacks");
        return value;
    }

    @Override
    boolean isNull(int column) {
        return read(column) == ValueNull.INSTANCE;
    }

    @Override
    Value value(int column, int type) {
        Value value = read(column);
        require(value == ValueNull.INSTANCE || value.getValueType() == type, "a value of another type");
        return ProgramValues.limited(value);
    }

    @Override
    void copy(int column, int type, RowWriter out) {
        RowCodec.write(out, read(column));
    }
}
