package org.flotilladb.console;

import java.util.Collection;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Writes JSON. A library for it could conflict with that of the application. */
final class JsonEncoder {
    private final StringBuilder out = new StringBuilder();

    private JsonEncoder() {}

    /** @param value of maps, collections, integers, booleans and null; anything else becomes a string */
    static String of(Object value) {
        JsonEncoder json = new JsonEncoder();
        json.add(value);
        return json.out.toString();
    }

    private void add(@Nullable Object value) {
        if (value instanceof Map<?, ?> map) {
            out.append('{');
            map.forEach((key, member) -> {
                addString(key.toString());
                out.append(':');
                add(member);
                out.append(',');
            });
            end('}');
        } else if (value instanceof Collection<?> list) {
            out.append('[');
            list.forEach(element -> {
                add(element);
                out.append(',');
            });
            end(']');
        } else if (value == null || value instanceof Boolean || value instanceof Long || value instanceof Integer) {
            out.append(value);
        } else {
            addString(value.toString());
        }
    }

    private void end(char bracket) {
        if (out.charAt(out.length() - 1) == ',') {
            out.setLength(out.length() - 1);
        }
        out.append(bracket);
    }

    private void addString(String text) {
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c < ' ') {
                out.append("\\u00").append(c >> 4).append(Character.forDigit(c & 15, 16));
            } else {
                out.append(c == '"' || c == '\\' ? "\\" : "").append(c);
            }
        }
        out.append('"');
    }
}
