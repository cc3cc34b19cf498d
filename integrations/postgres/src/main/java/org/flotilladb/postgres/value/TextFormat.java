package org.flotilladb.postgres.value;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.SQLException;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.ArrayText;
import org.flotilladb.engine.postgres.ScalarText;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Values and arrays in PostgreSQL's text format. A value that the other side cannot hold is an error. */
public final class TextFormat {
    private TextFormat() {}

    public static byte[] encode(WireType type, Object value, ZoneId zone) throws SQLException {
        if (!type.isArray()) {
            return utf8(ScalarText.format(type.element(), value, zone));
        }
        List<@Nullable String> elements = new ArrayList<>();
        for (Object element : (Object[]) value) {
            elements.add(element == null ? null : ScalarText.format(type.element(), element, zone));
        }
        return utf8(ArrayText.format(elements));
    }

    /** Refuses half of a surrogate pair, which the JDK would turn into a question mark. */
    static byte[] utf8(String text) throws PgException {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i)) && Character.isBmpCodePoint(text.codePointAt(i++))) {
                throw new PgException(
                        "22021", "a string has half of a surrogate pair, which UTF-8 cannot hold: read it with JDBC");
            }
        }
        return text.getBytes(UTF_8);
    }

    public static Object parse(WireType type, String text, ZoneId zone) throws SQLException {
        if (!type.isArray()) {
            return ScalarText.parse(type.element(), text, zone);
        }
        List<@Nullable Object> values = new ArrayList<>();
        for (String element : ArrayText.parse(text)) {
            values.add(element == null ? null : ScalarText.parse(type.element(), element, zone));
        }
        return values.toArray();
    }
}
