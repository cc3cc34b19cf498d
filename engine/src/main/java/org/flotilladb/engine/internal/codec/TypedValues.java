package org.flotilladb.engine.internal.codec;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.h2.engine.CastDataProvider;
import org.h2.value.ExtTypeInfo;
import org.h2.value.ExtTypeInfoEnum;
import org.h2.value.ExtTypeInfoGeometry;
import org.h2.value.ExtTypeInfoNumeric;
import org.h2.value.ExtTypeInfoRow;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueJson;
import org.h2.value.ValueLob;
import org.h2.value.ValueRow;
import org.h2.value.ValueVarchar;

/**
 * Encodes types, and values that are read without a table. Such a value has the form of {@link RowCodec}, and its type if that form needs
 * one. The reader does not trust its input. Stateless.
 */
public final class TypedValues {

    /** In place of the type of a value: it is missing, begins with its type, or is encoded by the caller. */
    private static final int MISSING = 0x7d;

    private static final int WITH_TYPE = 0x7e;
    private static final int OF_CALLER = 0x7f;

    /** The larger ones of the bytes for a type are references to stored LOBs, which would bypass all rights. */
    private static final int STORED = 0x80;

    /** The type and the length of a value, and all bytes of a value that H2 keeps only once and does not count. */
    private static final int TYPE_BYTES = 16;

    private static final int MAX_DEPTH = 100;

    private TypedValues() {}

    /** Encodes the LOBs that a row only refers to. */
    public record LobWriter(Predicate<ValueLob> fits, BiConsumer<RowWriter, ValueLob> reference) {}

    /** Returns an upper bound for the size of an encoded value that is no LOB. H2 counts two bytes for a character, UTF-8 up to three. */
    public static long maxSizeBytes(Value value) {
        return TYPE_BYTES + value.getMemory() * 3L / 2;
    }

    public static void writeText(RowWriter out, String text) {
        write(out, text == null ? null : ValueVarchar.get(text), null);
    }

    public static String readText(RowReader in) {
        Value text = read(in, null, null);
        return text == null ? null : text.getString();
    }

    /** @param value may be null */
    public static void write(RowWriter out, Value value, LobWriter lobs) {
        if (value == null) {
            out.write(MISSING);
        } else if (value instanceof ValueCollectionBase collection) {
            out.write(WITH_TYPE);
            writeType(out, value.getType());
            out.number(collection.getList().length);
            for (Value element : collection.getList()) {
                write(out, element, lobs);
            }
        } else if (value instanceof ValueLob lob && lobs != null && !lobs.fits.test(lob)) {
            out.write(OF_CALLER);
            lobs.reference.accept(out, lob);
        } else {
            if (value.getValueType() == Value.ENUM) {
                out.write(WITH_TYPE);
                writeType(out, value.getType());
            }
            RowCodec.write(out, value);
        }
    }

    /** @param lobs reads what a {@link LobWriter} has written */
    public static Value read(RowReader in, CastDataProvider provider, Function<RowReader, Value> lobs) {
        return read(in, provider, lobs, 0);
    }

    private static Value read(RowReader in, CastDataProvider provider, Function<RowReader, Value> lobs, int depth) {
        switch (in.peek()) {
            case MISSING -> {
                in.next();
                return null;
            }
            case OF_CALLER -> {
                in.next();
                return lobs.apply(in);
            }
            case Value.JSON -> {
                in.next();
                return ValueJson.fromJson(in.block());
            }
            case WITH_TYPE -> in.next();
            case Value.ARRAY, Value.ROW, Value.CLOB | STORED, Value.BLOB | STORED ->
                throw new IllegalArgumentException("a value of type " + in.peek());
            default -> {
                return RowCodec.read(in, TypeInfo.TYPE_UNKNOWN, provider, null);
            }
        }
        TypeInfo type = readType(in, depth + 1);
        if (type.getValueType() == Value.ENUM && in.peek() == Value.ENUM) {
            return RowCodec.read(in, type, provider, null);
        }
        Value[] elements = new Value[in.count()];
        for (int i = 0; i < elements.length; i++) {
            elements[i] = read(in, provider, lobs, depth + 1);
        }
        return type.getExtTypeInfo() instanceof TypeInfo component
                ? ValueArray.get(component, elements, provider)
                : ValueRow.get(type, elements);
    }

    public static void writeType(RowWriter out, TypeInfo type) {
        out.signed(type.getValueType());
        out.signed(type.getDeclaredPrecision());
        out.signed(type.getDeclaredScale());
        ExtTypeInfo details = type.getExtTypeInfo();
        out.write(details == null ? 0 : 1);
        switch (details) {
            case TypeInfo component -> writeType(out, component);
            case ExtTypeInfoEnum labels -> {
                out.number(labels.getCount());
                for (int i = 0; i < labels.getCount(); i++) {
                    out.text(labels.getEnumerator(i));
                }
            }
            case ExtTypeInfoRow row -> {
                out.number(row.getFields().size());
                row.getFields().forEach(field -> {
                    out.text(field.getKey());
                    writeType(out, field.getValue());
                });
            }
            case ExtTypeInfoGeometry geometry -> {
                out.signed(geometry.getType());
                out.signed(geometry.getSrid() == null ? Long.MIN_VALUE : geometry.getSrid());
            }
            case null, default -> {}
        }
    }

    public static TypeInfo readType(RowReader in) {
        return readType(in, 0);
    }

    private static TypeInfo readType(RowReader in, int depth) {
        if (depth > MAX_DEPTH) {
            throw new IllegalArgumentException("more than " + MAX_DEPTH + " levels of arrays and rows");
        }
        int valueType = (int) in.signed();
        long precision = in.signed();
        int scale = (int) in.signed();
        return TypeInfo.getTypeInfo(
                valueType, precision, scale, in.next() == 0 ? null : readDetails(in, valueType, depth + 1));
    }

    private static ExtTypeInfo readDetails(RowReader in, int valueType, int depth) {
        switch (valueType) {
            case Value.ARRAY -> {
                return readType(in, depth);
            }
            case Value.ENUM -> {
                String[] labels = new String[in.count()];
                Arrays.setAll(labels, i -> in.text());
                return new ExtTypeInfoEnum(labels);
            }
            case Value.ROW -> {
                LinkedHashMap<String, TypeInfo> fields = new LinkedHashMap<>();
                for (int left = in.count(); left > 0; left--) {
                    fields.put(in.text(), readType(in, depth));
                }
                return new ExtTypeInfoRow(fields);
            }
            case Value.GEOMETRY -> {
                int kind = (int) in.signed();
                long srid = in.signed();
                return new ExtTypeInfoGeometry(kind, srid == Long.MIN_VALUE ? null : (int) srid);
            }
            default -> {
                return ExtTypeInfoNumeric.DECIMAL;
            }
        }
    }
}
