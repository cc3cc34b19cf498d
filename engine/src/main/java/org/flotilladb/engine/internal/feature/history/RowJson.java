package org.flotilladb.engine.internal.feature.history;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.function.IntFunction;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueCollectionBase;
import org.h2.value.ValueJson;
import org.h2.value.ValueLob;
import org.h2.value.ValueNull;
import org.jspecify.annotations.Nullable;

/**
 * Writes a row as a JSON object. H2's own conversion rejects several types and half of a surrogate pair, and takes bytes for JSON text.
 * Stateless.
 */
final class RowJson {
    /** Of a larger object only the length is given, because a change must fit the heap. */
    private static final long MAX_LOB_BYTES = 1 << 20;

    private static final int REPLACEMENT_CHARACTER = 0xfffd;

    private RowJson() {}

    /** The texts in the result have exactly the chars of their values. */
    static String of(List<String> names, IntFunction<Value> values) {
        StringBuilder out = new StringBuilder().append('{');
        for (int i = 0; i < names.size(); i++) {
            text(out.append(i == 0 ? "" : ","), names.get(i));
            write(out.append(':'), values.apply(i));
        }
        return out.append('}').toString();
    }

    /** A result of {@link #of} as a value of SQL. That has no form for half of a surrogate pair, which becomes U+FFFD. */
    static Value value(@Nullable String json) {
        if (json == null) {
            return ValueNull.INSTANCE;
        }
        StringBuilder valid = null;
        for (int i = 0; i < json.length(); i += Character.charCount(json.codePointAt(i))) {
            if (Character.isSurrogate(json.charAt(i)) && Character.isBmpCodePoint(json.codePointAt(i))) {
                valid = valid == null ? new StringBuilder(json) : valid;
                valid.setCharAt(i, (char) REPLACEMENT_CHARACTER);
            }
        }
        return ValueJson.getInternal((valid == null ? json : valid.toString()).getBytes(StandardCharsets.UTF_8));
    }

    private static void write(StringBuilder out, Value value) {
        int type = value.getValueType();
        if (value instanceof ValueCollectionBase collection) {
            out.append('[');
            for (int i = 0; i < collection.getList().length; i++) {
                write(out.append(i == 0 ? "" : ","), collection.getList()[i]);
            }
            out.append(']');
        } else if (value instanceof ValueLob lob && lob.octetLength() > MAX_LOB_BYTES) {
            out.append("{\"omittedBytes\":").append(lob.octetLength()).append('}');
        } else if (DataType.isNumericType(type) && isFinite(value.getString())) {
            out.append(value.getString());
        } else {
            switch (type) {
                case Value.NULL -> out.append("null");
                case Value.BOOLEAN -> out.append(value.getBoolean());
                case Value.JSON -> out.append(value.getString());
                case Value.BINARY, Value.VARBINARY, Value.BLOB, Value.JAVA_OBJECT ->
                    text(out, HexFormat.of().formatHex(value.getBytesNoCopy()));
                case Value.TIME_TZ, Value.TIMESTAMP, Value.TIMESTAMP_TZ ->
                    out.append(value.convertTo(Value.JSON).getString());
                default -> text(out, value.getString());
            }
        }
    }

    private static void text(StringBuilder out, String text) {
        out.append('"');
        int copied = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ' || c == '"' || c == '\\') {
                int named = "\"\\\b\t\f\n\r".indexOf(c);
                out.append(text, copied, i).append('\\');
                out.append(
                        named >= 0
                                ? "\"\\btfnr".charAt(named)
                                : "u" + HexFormat.of().toHexDigits(c));
                copied = i + 1;
            }
        }
        out.append(copied == 0 ? text : text.substring(copied)).append('"');
    }

    /** JSON has no numbers for NaN and Infinity. */
    private static boolean isFinite(String number) {
        return Character.isDigit(number.charAt(number.length() - 1));
    }
}
