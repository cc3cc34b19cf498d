package org.flotilladb;

import java.lang.invoke.MethodType;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.sql.Time;
import java.time.LocalDate;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.h2.value.Value;
import org.h2.value.ValueBigint;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNumeric;
import org.h2.value.ValueTimestamp;
import org.h2.value.ValueToObjectConverter;
import org.h2.value.ValueVarchar;

/**
 * A value in the JSON of a change. H2's parser rejects half of a surrogate pair, which a text of SQL may have, and rewrites numbers. This
 * one trusts that its text is JSON. Immutable.
 */
record ChangeValue(String json) {
    private static final Set<Class<?>> INTEGERS =
            Set.of(Long.class, Integer.class, Short.class, Byte.class, Boolean.class);
    private static final Set<Class<?>> PARTS_OF_TIMESTAMPS =
            Set.of(LocalDate.class, LocalTime.class, java.sql.Date.class, Time.class);

    /** A million bytes and more. Within a string, the quotes would be escaped. */
    private static final Pattern OMITTED = Pattern.compile("\\{\"omittedBytes\":\\d{7,}}");

    ChangeValue {
        json = json.strip();
    }

    /** The elements of an array, or the names and values of an object in turn. */
    List<ChangeValue> parts() {
        List<ChangeValue> parts = new ArrayList<>();
        int start = 1;
        int depth = 0;
        boolean isQuoted = false;
        for (int i = 1; i < json.length() - 1; i++) {
            char c = json.charAt(i);
            if (c == '"') {
                isQuoted = !isQuoted;
            } else if (isQuoted) {
                i += c == '\\' ? 1 : 0;
            } else if (c == '[' || c == '{') {
                depth++;
            } else if (c == ']' || c == '}') {
                depth--;
            } else if (depth == 0 && (c == ',' || c == ':')) {
                parts.add(new ChangeValue(json.substring(start, i)));
                start = i + 1;
            }
        }
        ChangeValue last = new ChangeValue(json.substring(start, json.length() - 1));
        if (!last.json.isEmpty()) {
            parts.add(last);
        }
        return parts;
    }

    /** The content of a string, null for null, and otherwise the JSON. */
    String text() {
        if (!json.startsWith("\"")) {
            return json.equals("null") ? null : json;
        }
        StringBuilder text = new StringBuilder(json.length());
        for (int i = 1; i < json.length() - 1; i++) {
            char c = json.charAt(i);
            if (c == '\\') {
                c = json.charAt(++i);
                if (c == 'u') {
                    c = (char) HexFormat.fromHexDigits(json, i + 1, i + 5);
                    i += 4;
                } else if ("btfnr".indexOf(c) >= 0) {
                    c = "\b\t\f\n\r".charAt("btfnr".indexOf(c));
                }
            }
            text.append(c);
        }
        return text.toString();
    }

    /** Converts as JDBC's getObject does, but rounds no number to an integer. Throws a RuntimeException if the value does not fit the type. */
    Object as(Class<?> type) {
        String text = text();
        if (text == null || type == String.class) {
            return text;
        }
        if (type == Object.class) {
            return as(defaultType());
        }
        if (type == byte[].class) {
            return HexFormat.of().parseHex(text);
        }
        if (type.isArray() || type == List.class) {
            return type.isArray() ? array(type.getComponentType()) : Arrays.asList((Object[]) array(Object.class));
        }
        if (type.isEnum()) {
            return Arrays.stream(type.getEnumConstants())
                    .filter(constant -> ((Enum<?>) constant).name().equalsIgnoreCase(text))
                    .min(Comparator.comparing(
                            constant -> !((Enum<?>) constant).name().equals(text)))
                    .orElseThrow();
        }
        Class<?> boxed = MethodType.methodType(type).wrap().returnType();
        return ValueToObjectConverter.valueToObject(boxed, source(text, boxed), null);
    }

    /** H2 reads a text only in the form of the type. A column of Oracle's NUMBER has 1E+1 for 10, and its DATE has a time. */
    private Value source(String text, Class<?> type) {
        if (INTEGERS.contains(type) && defaultType() == BigDecimal.class) {
            return ValueBigint.get(new BigDecimal(text).longValueExact());
        }
        if (type == BigInteger.class) {
            return ValueNumeric.get(new BigDecimal(text).toBigIntegerExact());
        }
        if (PARTS_OF_TIMESTAMPS.contains(type) && text.contains("T")) {
            return ValueTimestamp.parse(text, null);
        }
        return defaultType() == Boolean.class ? ValueBoolean.get(text.equals("true")) : ValueVarchar.get(text);
    }

    /** Whether this value, or an element of it, stands for a large object. */
    boolean isOmitted() {
        Matcher omitted = OMITTED.matcher(json);
        return json.startsWith("[") ? omitted.find() : omitted.matches();
    }

    private Class<?> defaultType() {
        return switch (json.charAt(0)) {
            case '"', '{' -> String.class;
            case '[' -> List.class;
            case 't', 'f' -> Boolean.class;
            default -> BigDecimal.class;
        };
    }

    private Object array(Class<?> elementType) {
        if (!json.startsWith("[")) {
            throw new IllegalArgumentException("The value is no array.");
        }
        List<ChangeValue> elements = parts();
        Object array = Array.newInstance(elementType, elements.size());
        for (int i = 0; i < elements.size(); i++) {
            Array.set(array, i, elements.get(i).as(elementType));
        }
        return array;
    }
}
