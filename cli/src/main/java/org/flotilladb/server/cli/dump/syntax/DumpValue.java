package org.flotilladb.server.cli.dump.syntax;

import java.nio.charset.StandardCharsets;
import java.util.List;

/** A value of a row as the dump writes it. The type of its column decides what it means. Immutable. */
public final class DumpValue {
    public static final DumpValue NULL = new DumpValue(Kind.NULL, null, null, List.of());
    public static final DumpValue DEFAULT = new DumpValue(Kind.DEFAULT, null, null, List.of());

    private static final int MAX_EXCERPT_CHARS = 30;

    /** The forms of a value. */
    public enum Kind {
        /** The null value. */
        NULL,
        /** The keyword DEFAULT. */
        DEFAULT,
        /** A string. MySQL also writes binary values as strings. */
        TEXT,
        /** A number without quotes. */
        NUMBER,
        /** A hexadecimal string. */
        BYTES,
        /** An expression that the database must evaluate. */
        EXPRESSION
    }

    private final Kind kind;
    private final String text;
    private final byte[] bytes;
    private final List<DumpToken> expression;

    private DumpValue(Kind kind, String text, byte[] bytes, List<DumpToken> expression) {
        this.kind = kind;
        this.text = text;
        this.bytes = bytes;
        this.expression = expression;
    }

    public static DumpValue ofText(String text) {
        return ofText(text, null);
    }

    static DumpValue ofText(String text, byte[] bytes) {
        return new DumpValue(Kind.TEXT, text, bytes, List.of());
    }

    static DumpValue ofNumber(String text) {
        return new DumpValue(Kind.NUMBER, text, null, List.of());
    }

    static DumpValue ofBytes(byte[] bytes) {
        return new DumpValue(Kind.BYTES, null, bytes, List.of());
    }

    static DumpValue ofExpression(List<DumpToken> tokens) {
        return new DumpValue(Kind.EXPRESSION, null, null, List.copyOf(tokens));
    }

    public Kind kind() {
        return kind;
    }

    public boolean isLiteral() {
        return kind == Kind.TEXT || kind == Kind.NUMBER || kind == Kind.BYTES;
    }

    /** The characters of a string or number. Null for other values, and for a string that is invalid in its encoding. */
    public String text() {
        return text;
    }

    /** The bytes of a literal. The caller must not change them. */
    public byte[] bytes() {
        return bytes != null ? bytes : text.getBytes(StandardCharsets.UTF_8);
    }

    public List<DumpToken> expression() {
        return expression;
    }

    /** The approximate size on the heap. */
    public long sizeBytes() {
        return 64L * (1 + expression.size()) + (text == null ? 0 : text.length()) + (bytes == null ? 0 : bytes.length);
    }

    /** Returns the start of the value as one line for a message. */
    public String excerpt() {
        if (text == null) {
            return isLiteral() ? "(" + bytes.length + " bytes)" : kind.name();
        }
        String start = text.length() > MAX_EXCERPT_CHARS ? text.substring(0, MAX_EXCERPT_CHARS) + "..." : text;
        return kind == Kind.NUMBER ? start : "'" + start.replaceAll("\\p{Cc}", " ") + "'";
    }
}
