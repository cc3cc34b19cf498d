package org.flotilladb.engine.internal.history;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import org.h2.util.json.JSONByteArrayTarget;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueJson;
import org.h2.value.ValueLob;

/** Writes a row as a JSON object. H2's own conversion rejects several types, and takes bytes for JSON text. Stateless. */
final class RowJson {
    /** Of a larger object only the length is given, because a change must fit the heap. */
    private static final long MAX_LOB_BYTES = 1 << 20;

    private RowJson() {}

    static Value of(List<String> names, IntFunction<Value> values) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write('{');
        for (int i = 0; i < names.size(); i++) {
            raw(out, i == 0 ? "" : ",");
            text(out, names.get(i));
            out.write(':');
            write(out, values.apply(i));
        }
        out.write('}');
        return ValueJson.getInternal(out.toByteArray());
    }

    private static void write(ByteArrayOutputStream out, Value value) {
        int type = value.getValueType();
        if (value instanceof ValueCollectionBase collection) {
            out.write('[');
            for (int i = 0; i < collection.getList().length; i++) {
                raw(out, i == 0 ? "" : ",");
                write(out, collection.getList()[i]);
            }
            out.write(']');
        } else if (value instanceof ValueLob lob && lob.octetLength() > MAX_LOB_BYTES) {
            raw(out, "{\"omittedBytes\":" + lob.octetLength() + "}");
        } else if (DataType.isNumericType(type) && isFinite(value.getString())) {
            raw(out, value.getString());
        } else {
            switch (type) {
                case Value.NULL -> raw(out, "null");
                case Value.BOOLEAN -> raw(out, String.valueOf(value.getBoolean()));
                case Value.JSON -> out.writeBytes(value.getBytesNoCopy());
                case Value.BINARY, Value.VARBINARY, Value.BLOB, Value.JAVA_OBJECT ->
                    text(out, HexFormat.of().formatHex(value.getBytesNoCopy()));
                case Value.TIME_TZ, Value.TIMESTAMP, Value.TIMESTAMP_TZ ->
                    out.writeBytes(value.convertTo(Value.JSON).getBytesNoCopy());
                default -> text(out, value.getString());
            }
        }
    }

    /** H2's encoder takes a monitor for each byte, which is a sixth of the work of a listener. */
    private static void text(ByteArrayOutputStream out, String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c > '~' || c == '"' || c == '\'' || c == '\\') {
                JSONByteArrayTarget.encodeString(out, text);
                return;
            }
        }
        out.write('"');
        raw(out, text);
        out.write('"');
    }

    /** JSON has no numbers for NaN and Infinity. */
    private static boolean isFinite(String number) {
        return Character.isDigit(number.charAt(number.length() - 1));
    }

    private static void raw(ByteArrayOutputStream out, String ascii) {
        out.writeBytes(ascii.getBytes(StandardCharsets.US_ASCII));
    }
}
