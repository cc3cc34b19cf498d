package org.flotilladb.engine.internal.codec;

import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueInteger;
import org.h2.value.ValueVarchar;

/** A stored row of H2's catalog table, for code that reads the catalog without a mirror. Immutable. */
public final class CatalogRow {
    private static final TypeInfo[] COLUMNS = {
        TypeInfo.TYPE_INTEGER, TypeInfo.TYPE_INTEGER, TypeInfo.TYPE_INTEGER, TypeInfo.TYPE_VARCHAR
    };

    private static final int TYPE_COLUMN = 2;
    private static final int SQL_COLUMN = 3;

    private final Value[] values;

    public CatalogRow(byte[] stored) {
        this.values = RowCodec.decode(stored, COLUMNS, null, null);
    }

    /** Encodes a new row. */
    public static byte[] encode(int id, int type, String sql) {
        return RowCodec.encode(
                new Value[] {ValueInteger.get(id), ValueInteger.get(0), ValueInteger.get(type), ValueVarchar.get(sql)});
    }

    /** Returns a constant of {@link org.h2.engine.DbObject}. */
    public int type() {
        return values[TYPE_COLUMN].getInt();
    }

    /** Returns the statement that creates the object. */
    public String sql() {
        return values[SQL_COLUMN].getString();
    }

    /** Encodes this row with another statement. */
    public byte[] encodeWith(String sql) {
        Value[] changed = values.clone();
        changed[SQL_COLUMN] = ValueVarchar.get(sql);
        return RowCodec.encode(changed);
    }
}
