package org.flotilladb.engine.internal.json;

import java.util.List;
import java.util.Map;
import org.h2.message.DbException;
import org.h2.util.json.JSONArray;
import org.h2.util.json.JSONObject;
import org.h2.util.json.JSONTarget;
import org.h2.util.json.JSONValue;
import org.jspecify.annotations.Nullable;

/**
 * Writes a document with another value at one path.
 *
 * @param creates whether the last step may add a member, or an element at an end
 */
record JsonChange(List<@Nullable String> steps, JSONValue value, boolean creates, JSONTarget<?> out) {
    void write(JSONValue old, int depth) {
        if (depth == steps.size()) {
            value.addTo(out);
        } else if (old instanceof JSONObject object) {
            write(object, depth);
        } else if (old instanceof JSONArray array) {
            write(array, depth);
        } else {
            old.addTo(out);
        }
    }

    private void write(JSONObject old, int depth) {
        String name = steps.get(depth);
        out.startObject();
        for (Map.Entry<String, JSONValue> member : old.getMembers()) {
            out.member(member.getKey());
            writeChild(member.getValue(), member.getKey().equals(name), depth);
        }
        if (adds(depth) && old.getFirst(name) == null) {
            out.member(name);
            value.addTo(out);
        }
        out.endObject();
    }

    private void write(JSONArray old, int depth) {
        String step = String.valueOf(steps.get(depth));
        if (!step.matches("[-+]?\\d{1,9}")) {
            throw DbException.fromUser(
                    "22018", "Step " + (depth + 1) + " of the path meets an array, so it must be a number");
        }
        int given = Integer.parseInt(step);
        int position = given < 0 ? old.length() + given : given;
        out.startArray();
        if (adds(depth) && position < 0) {
            value.addTo(out);
        }
        for (int i = 0; i < old.length(); i++) {
            writeChild(old.getElement(i), i == position, depth);
        }
        if (adds(depth) && position >= old.length()) {
            value.addTo(out);
        }
        out.endArray();
    }

    private void writeChild(JSONValue child, boolean isOnPath, int depth) {
        if (isOnPath) {
            write(child, depth + 1);
        } else {
            child.addTo(out);
        }
    }

    private boolean adds(int depth) {
        return creates && depth == steps.size() - 1;
    }
}
