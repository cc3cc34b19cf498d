package org.flotilladb.engine.internal.result;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueEnum;
import org.h2.value.ValueLob;
import org.jspecify.annotations.Nullable;

/** Encodes the rows of one result. A value that has no encoding stays on the heap. Used by one thread at a time. */
final class RowFormat {
    /** In place of the type of a value. */
    private static final int KEPT = 0xff;

    private static final int ROW_BYTES = 32;

    private final @Nullable SessionLocal session;
    private final TypeInfo[] types;
    private final List<Value> kept = new ArrayList<>();

    RowFormat(SessionLocal session, List<Expression> columns) {
        this(session, columns.stream().map(Expression::getType).toArray(TypeInfo[]::new));
    }

    /** @param session null if all values are texts */
    RowFormat(@Nullable SessionLocal session, TypeInfo[] types) {
        this.session = session;
        this.types = types;
    }

    /** Estimates what a row needs on the heap. */
    static long sizeBytes(Value[] row) {
        long bytes = ROW_BYTES;
        for (Value value : row) {
            bytes += Long.BYTES + value.getMemory();
        }
        return bytes;
    }

    void write(RowWriter out, Value[] row) {
        out.number(row.length);
        for (int i = 0; i < row.length; i++) {
            if (isEncodable(row[i], types[i])) {
                RowCodec.write(out, row[i]);
            } else {
                out.write(KEPT);
                out.number(kept.size());
                kept.add(row[i]);
            }
        }
    }

    /** The labels of an ENUM belong to its type, and a large LOB is only a reference to its bytes. */
    private static boolean isEncodable(Value value, TypeInfo type) {
        if (value instanceof ValueCollectionBase collection) {
            TypeInfo element = type.getExtTypeInfo() instanceof TypeInfo known ? known : TypeInfo.TYPE_UNKNOWN;
            for (Value each : collection.getList()) {
                if (!isEncodable(each, element)) {
                    return false;
                }
            }
            return true;
        }
        if (value instanceof ValueLob lob) {
            return !LobStorage.isOutside(lob) && lob.octetLength() <= RowCodec.MAX_LOB_BYTES;
        }
        return !(value instanceof ValueEnum label) || label.getEnumerators().equals(type.getExtTypeInfo());
    }

    Value[] read(RowReader in) {
        Value[] row = new Value[in.count()];
        for (int i = 0; i < row.length; i++) {
            if (in.peek() == KEPT) {
                in.next();
                row[i] = kept.get((int) in.number());
            } else {
                row[i] = RowCodec.read(in, types[i], session, null);
            }
        }
        return row;
    }
}
