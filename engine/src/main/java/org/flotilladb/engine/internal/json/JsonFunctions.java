package org.flotilladb.engine.internal.json;

import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.flotilladb.engine.ArrayText;
import org.h2.message.DbException;
import org.h2.util.json.JSONArray;
import org.h2.util.json.JSONByteArrayTarget;
import org.h2.util.json.JSONBytesSource;
import org.h2.util.json.JSONNull;
import org.h2.util.json.JSONString;
import org.h2.util.json.JSONStringSource;
import org.h2.util.json.JSONValue;
import org.h2.util.json.JSONValueTarget;
import org.h2.value.DataType;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.jspecify.annotations.Nullable;

/** The functions behind PostgreSQL's JSON operators and the standard's functions. Each takes a document or its text. Stateless. */
public final class JsonFunctions {
    /** The names in the schema FLOTILLA, with their methods. */
    public static final Map<String, String> METHODS = Map.of(
            "JSON_VALUE",
            "value",
            "JSON_QUERY",
            "query",
            "JSON_EXISTS",
            "exists",
            "JSON_TEXT",
            "text",
            "JSON_PATH",
            "path",
            "JSON_CONTAINS",
            "contains",
            "JSON_WITHIN",
            "within",
            "JSON_COMPARE",
            "compare",
            "JSON_SET",
            "set");

    private JsonFunctions() {}

    /** The text of the one scalar at a path. */
    public static @Nullable String value(Value document, @Nullable String path) {
        JSONValue found = only(document, path);
        return found == null || !JsonOrder.isScalar(found) ? null : textOf(found);
    }

    /** The same for any value, as {@code ->>} returns it. */
    public static @Nullable String text(Value document, @Nullable String path) {
        JSONValue found = only(document, path);
        return found == null ? null : textOf(found);
    }

    public static byte @Nullable [] query(Value document, @Nullable String path) {
        JSONValue found = only(document, path);
        return found == null ? null : found.toString().getBytes(StandardCharsets.UTF_8);
    }

    public static @Nullable Boolean exists(Value document, @Nullable String path) {
        return isNull(document) || path == null
                ? null
                : !JsonPath.of(path).find(parsed(document)).isEmpty();
    }

    /** The path of one member or position. */
    public static @Nullable String path(Value step) {
        boolean isPosition = DataType.isNumericType(step.getValueType());
        return isNull(step) ? null : new JsonPath(true, List.of(isPosition ? step.getInt() : step.getString())).text();
    }

    public static @Nullable Boolean contains(Value whole, Value part) {
        if (isNull(whole) || isNull(part)) {
            return null;
        } else if (whole instanceof ValueArray || part instanceof ValueArray) {
            throw DbException.fromUser(
                    "HYC00",
                    "The operators @> and <@ are not supported for arrays of SQL: write value = ANY(column) for each element");
        }
        JSONValue document = parsed(whole);
        JSONValue wanted = parsed(part);
        // Only a whole document that is an array contains its scalars.
        return document instanceof JSONArray array && JsonOrder.isScalar(wanted)
                ? Arrays.stream(array.getArray()).anyMatch(each -> JsonOrder.compare(each, wanted) == 0)
                : JsonOrder.contains(document, wanted);
    }

    public static @Nullable Boolean within(Value part, Value whole) {
        return contains(whole, part);
    }

    public static @Nullable Integer compare(Value one, Value other) {
        return isNull(one) || isNull(other) ? null : Integer.signum(JsonOrder.compare(parsed(one), parsed(other)));
    }

    public static byte @Nullable [] set(Value document, Value path, Value value) throws SQLException {
        return set(document, path, value, true);
    }

    /** @param path the names and positions, as an array or as its text */
    public static byte @Nullable [] set(Value document, Value path, Value value, @Nullable Boolean creates)
            throws SQLException {
        if (isNull(document) || isNull(path) || isNull(value) || creates == null) {
            return null;
        }
        List<@Nullable String> steps = path instanceof ValueArray array
                ? Arrays.stream(array.getList()).map(Value::getString).toList()
                : ArrayText.parse(path.getString());
        JSONValue whole = parsed(document);
        if (JsonOrder.isScalar(whole) || steps.stream().anyMatch(Objects::isNull)) {
            throw new SQLException("JSONB_SET needs an object or an array, and a path without NULL", "22023");
        }
        JSONByteArrayTarget out = new JSONByteArrayTarget();
        if (steps.isEmpty()) {
            whole.addTo(out);
        } else {
            new JsonChange(steps, parsed(value), creates, out).write(whole, 0);
        }
        return out.getResult();
    }

    private static boolean isNull(Value value) {
        return value.getValueType() == Value.NULL;
    }

    private static JSONValue parsed(Value document) {
        int type = document.getValueType();
        try {
            if (type == Value.JSON || DataType.isBinaryStringType(type)) {
                return JSONBytesSource.parse(document.getBytesNoCopy(), new JSONValueTarget());
            } else if (DataType.isCharacterStringType(type)) {
                return JSONStringSource.parse(document.getString(), new JSONValueTarget());
            }
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw DbException.fromUser(
                    "22018", "A text is not JSON: within it, put names and strings in double quotes");
        }
        throw DbException.fromUser(
                "22018", "A value of the type " + Value.getTypeName(type) + " is not JSON: cast it to a text");
    }

    private static @Nullable JSONValue only(Value document, @Nullable String path) {
        List<JSONValue> found =
                isNull(document) || path == null ? List.of() : JsonPath.of(path).find(parsed(document));
        return found.size() == 1 ? found.getFirst() : null;
    }

    private static @Nullable String textOf(JSONValue value) {
        return value instanceof JSONNull
                ? null
                : value instanceof JSONString text ? text.getString() : value.toString();
    }
}
