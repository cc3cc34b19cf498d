package org.flotilladb.engine.internal.json;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.h2.message.DbException;
import org.h2.util.json.JSONArray;
import org.h2.util.json.JSONObject;
import org.h2.util.json.JSONString;
import org.h2.util.json.JSONStringSource;
import org.h2.util.json.JSONStringTarget;
import org.h2.util.json.JSONValue;
import org.h2.util.json.JSONValueTarget;
import org.jspecify.annotations.Nullable;

/**
 * A path of members and positions, such as {@code $.lines[0]."unit price"}.
 *
 * @param isStrict otherwise a member is also looked for in the elements of an array, and any value counts as an array of itself
 * @param steps the name of a member, or a position, which counts from the end if it is negative
 */
public record JsonPath(boolean isStrict, List<Object> steps) {
    private static final Pattern START = Pattern.compile("\\s*+(lax|strict)?\\s*+\\$\\s*+");
    private static final Pattern STEP =
            Pattern.compile("(?:\\.\\s*+(?:([\\p{L}_][\\p{L}\\p{N}_]*+)|(\"(?:[^\"\\\\]|\\\\.)*+\"))"
                    + "|\\[\\s*+(?:(\\d{1,9})|last(?:\\s*+-\\s*+(\\d{1,9}))?)\\s*+])\\s*+");

    public static JsonPath of(String text) {
        Matcher next = START.matcher(text);
        if (!next.lookingAt()) {
            throw unknown();
        }
        boolean isStrict = "strict".equals(next.group(1));
        List<Object> steps = new ArrayList<>();
        for (int at = next.end(); at < text.length(); at = next.end()) {
            if (!next.usePattern(STEP).region(at, text.length()).lookingAt()) {
                throw unknown();
            } else if (next.group(1) != null) {
                steps.add(next.group(1));
            } else if (next.group(2) != null) {
                steps.add(((JSONString) JSONStringSource.parse(next.group(2), new JSONValueTarget())).getString());
            } else {
                steps.add(
                        next.group(3) != null
                                ? Integer.parseInt(next.group(3))
                                : -1 - Integer.parseInt(Objects.requireNonNullElse(next.group(4), "0")));
            }
        }
        return new JsonPath(isStrict, steps);
    }

    private static DbException unknown() {
        return DbException.fromUser(
                "HYC00",
                "This JSON path is not supported: write only members and positions, as in $.lines[0].price, and filter with WHERE");
    }

    /** Equal for equal paths. */
    public String text() {
        StringBuilder text = new StringBuilder(isStrict ? "strict $" : "$");
        for (Object step : steps) {
            if (step instanceof Integer position) {
                text.append(position < 0 ? "[last-" + (-1 - position) + "]" : "[" + position + "]");
            } else if (((String) step).matches("[a-zA-Z_]\\w*")) {
                text.append('.').append(step);
            } else {
                JSONStringTarget.encodeString(text.append('.'), (String) step, false);
            }
        }
        return text.toString();
    }

    List<JSONValue> find(JSONValue document) {
        List<JSONValue> found = List.of(document);
        for (Object step : steps) {
            found = found.stream()
                    .flatMap(each -> !isStrict && step instanceof String && each instanceof JSONArray array
                            ? Arrays.stream(array.getArray())
                            : Stream.of(each))
                    .flatMap(each -> Stream.ofNullable(child(each, step)))
                    .toList();
        }
        return found;
    }

    private @Nullable JSONValue child(JSONValue parent, Object step) {
        if (!(step instanceof Integer position)) {
            return parent instanceof JSONObject object ? object.getFirst((String) step) : null;
        } else if (parent instanceof JSONArray array) {
            return array.getElement(position < 0 ? array.length() + position : position);
        }
        return !isStrict && (position == 0 || position == -1) ? parent : null;
    }
}
