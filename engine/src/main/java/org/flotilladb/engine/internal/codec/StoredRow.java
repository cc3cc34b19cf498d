package org.flotilladb.engine.internal.codec;

import org.flotilladb.engine.internal.lob.LobStorage;
import org.h2.engine.CastDataProvider;
import org.h2.result.DefaultRow;
import org.h2.result.Row;
import org.h2.result.SearchRow;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueNull;

/** A row that decodes a column when H2 asks for it. Used by one thread at a time. */
public final class StoredRow extends DefaultRow {
    private static final int MEMORY_OVERHEAD_BYTES = 96;
    private static final int VALUE_BYTES = 32;

    private final RowReader in;
    private final TypeInfo[] types;
    private final RowLayout layout;
    private final CastDataProvider provider;
    private final LobStorage lobs;
    /** The number of encoded values. The layout may have more positions. */
    private final int stored;
    /** The offsets of the positions that were skipped. 0: unknown. */
    private int[] offsets;
    /** The number of positions whose offset or value is known. {@link #reachedOffset} is the offset of the next one. */
    private int reached;

    private int reachedOffset;

    public StoredRow(
            long number, byte[] bytes, TypeInfo[] types, RowLayout layout, CastDataProvider provider, LobStorage lobs) {
        super(new Value[types.length], MEMORY_CALCULATE);
        this.in = new RowReader(bytes);
        this.types = types;
        this.layout = layout;
        this.provider = provider;
        this.lobs = lobs;
        this.stored = RowCodec.readHead(in);
        this.reachedOffset = in.position();
        setKey(number);
    }

    /** Returns whether the row refers to LOBs. */
    public boolean namesLobs() {
        return RowCodec.namesLobs(in);
    }

    @Override
    public Value getValue(int column) {
        if (column == SearchRow.ROWID_INDEX) {
            return ValueBigint.get(getKey());
        }
        Value value = data[column];
        return value != null ? value : decode(column);
    }

    private Value decode(int column) {
        int position = layout.position(column);
        TypeInfo type = types[column];
        Value value;
        if (position >= stored) {
            byte[] encoded = layout.defaultOf(column);
            value = encoded == null ? ValueNull.INSTANCE : RowCodec.read(new RowReader(encoded), type, provider, lobs);
        } else if (position < reached) {
            in.moveTo(offsets[position]);
            value = RowCodec.read(in, type, provider, lobs);
        } else {
            in.moveTo(reachedOffset);
            while (reached < position) {
                if (offsets == null) {
                    offsets = new int[stored];
                }
                offsets[reached++] = in.position();
                RowCodec.skip(in);
            }
            value = RowCodec.read(in, type, provider, lobs);
            reached++;
            reachedOffset = in.position();
        }
        data[column] = layout.widened(value, type.getValueType());
        return data[column];
    }

    @Override
    public Value[] getValueList() {
        for (int column = 0; column < data.length; column++) {
            if (data[column] == null) {
                decode(column);
            }
        }
        return data;
    }

    @Override
    public boolean hasSameValues(Row other) {
        return other instanceof StoredRow row && in.hasSameBytes(row.in) || super.hasSameValues(other);
    }

    @Override
    protected int calculateMemory() {
        return MEMORY_OVERHEAD_BYTES + in.size() + data.length * VALUE_BYTES;
    }

    @Override
    public String toString() {
        getValueList();
        return super.toString();
    }
}
