package org.flotilladb.engine.internal.json;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.h2.util.json.JSONArray;
import org.h2.util.json.JSONBoolean;
import org.h2.util.json.JSONNull;
import org.h2.util.json.JSONNumber;
import org.h2.util.json.JSONObject;
import org.h2.util.json.JSONString;
import org.h2.util.json.JSONValue;

/** Compares documents by their values, by the rules of PostgreSQL's {@code jsonb}. Of members with one name, the first counts. Stateless. */
final class JsonOrder {
    private static final List<Class<?>> KINDS = List.of(
            JSONNull.class, JSONString.class, JSONNumber.class, JSONBoolean.class, JSONArray.class, JSONObject.class);
    private static final Comparator<String> BY_BYTES =
            Comparator.comparing(text -> text.getBytes(StandardCharsets.UTF_8), Arrays::compareUnsigned);
    private static final Comparator<String> NAMES = Comparator.<String>comparingInt(
                    name -> name.getBytes(StandardCharsets.UTF_8).length)
            .thenComparing(BY_BYTES);

    private JsonOrder() {}

    static int compare(JSONValue one, JSONValue other) {
        if (one.getClass() != other.getClass()) {
            return KINDS.indexOf(one.getClass()) - KINDS.indexOf(other.getClass());
        }
        return switch (one) {
            case JSONString text -> BY_BYTES.compare(text.getString(), ((JSONString) other).getString());
            case JSONNumber number -> number.getBigDecimal().compareTo(((JSONNumber) other).getBigDecimal());
            case JSONBoolean truth -> Boolean.compare(truth.getBoolean(), ((JSONBoolean) other).getBoolean());
            case JSONArray array -> {
                JSONValue[] others = ((JSONArray) other).getArray();
                yield array.length() != others.length
                        ? array.length() - others.length
                        : Arrays.compare(array.getArray(), others, JsonOrder::compare);
            }
            case JSONObject object -> compare(members(object), members((JSONObject) other));
            default -> 0;
        };
    }

    private static int compare(NavigableMap<String, JSONValue> one, NavigableMap<String, JSONValue> other) {
        int order = one.size() - other.size();
        while (order == 0 && !one.isEmpty()) {
            Map.Entry<String, JSONValue> own = one.pollFirstEntry();
            Map.Entry<String, JSONValue> others = other.pollFirstEntry();
            order = BY_BYTES.compare(own.getKey(), others.getKey());
            order = order != 0 ? order : compare(own.getValue(), others.getValue());
        }
        return order;
    }

    private static NavigableMap<String, JSONValue> members(JSONObject object) {
        NavigableMap<String, JSONValue> members = new TreeMap<>(NAMES);
        Arrays.stream(object.getMembers()).forEach(each -> members.putIfAbsent(each.getKey(), each.getValue()));
        return members;
    }

    static boolean isScalar(JSONValue value) {
        return !(value instanceof JSONArray || value instanceof JSONObject);
    }

    static boolean contains(JSONValue whole, JSONValue part) {
        if (whole instanceof JSONObject object && part instanceof JSONObject wanted) {
            Map<String, JSONValue> members = members(object);
            return members(wanted).entrySet().stream()
                    .allMatch(each ->
                            members.get(each.getKey()) instanceof JSONValue own && contains(own, each.getValue()));
        } else if (whole instanceof JSONArray array && part instanceof JSONArray wanted) {
            JSONValue[] elements = array.getArray();
            Set<JSONValue> scalars = new TreeSet<>(JsonOrder::compare);
            Arrays.stream(elements).filter(JsonOrder::isScalar).forEach(scalars::add);
            return Arrays.stream(wanted.getArray())
                    .allMatch(each -> isScalar(each)
                            ? scalars.contains(each)
                            : Arrays.stream(elements).anyMatch(own -> contains(own, each)));
        }
        return isScalar(part) && compare(whole, part) == 0;
    }
}
