package org.flotilladb.tools.history.file;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.tools.history.HistoryFormatException;

/** Parses the part of JSON that histories use: objects, arrays, strings, integers and null. */
final class JsonText {

    private static final int DEEPEST = 16;

    private final String text;
    private int at;

    private JsonText(String text) {
        this.text = text;
    }

    /** Parses one object. Its values are Long, String, List, Map or null. */
    static Map<String, Object> object(String line) {
        JsonText json = new JsonText(line);
        Object value = json.value(0);
        json.skipSpace();
        if (json.at < line.length()) {
            throw json.wrong("the end of the line");
        }
        return asObject(value);
    }

    @SuppressWarnings("unchecked") // made by value()
    private static Map<String, Object> asObject(Object value) {
        if (value instanceof Map<?, ?> map) {
            return (Map<String, Object>) map;
        }
        throw new HistoryFormatException("a line is not a JSON object");
    }

    static String quoted(String value) {
        StringBuilder out = new StringBuilder("\"");
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (c < ' ') {
                out.append(String.format("\\u%04x", (int) c));
            } else {
                out.append(c);
            }
        }
        return out.append('"').toString();
    }

    private Object value(int depth) {
        skipSpace();
        if (depth > DEEPEST || at >= text.length()) {
            throw wrong("a value");
        }
        char c = text.charAt(at);
        return switch (c) {
            case '{' -> members(depth);
            case '[' -> elements(depth);
            case '"' -> string();
            case 'n' -> nothing();
            default -> number();
        };
    }

    private Map<String, Object> members(int depth) {
        Map<String, Object> members = new LinkedHashMap<>();
        at++;
        if (!isNext('}')) {
            do {
                skipSpace();
                String name = string();
                expect(':');
                members.put(name, value(depth + 1));
            } while (isNext(','));
            expectEnd('}');
        }
        return members;
    }

    private List<Object> elements(int depth) {
        List<Object> elements = new ArrayList<>();
        at++;
        if (!isNext(']')) {
            do {
                elements.add(value(depth + 1));
            } while (isNext(','));
            expectEnd(']');
        }
        return elements;
    }

    private String string() {
        if (at >= text.length() || text.charAt(at) != '"') {
            throw wrong("a string");
        }
        StringBuilder out = new StringBuilder();
        for (at++; at < text.length(); at++) {
            char c = text.charAt(at);
            if (c == '"') {
                at++;
                return out.toString();
            }
            out.append(c == '\\' ? escaped() : c);
        }
        throw wrong("the end of a string");
    }

    private char escaped() {
        at++;
        char c = at < text.length() ? text.charAt(at) : ' ';
        switch (c) {
            case '"', '\\', '/':
                return c;
            case 'n':
                return '\n';
            case 't':
                return '\t';
            case 'u':
                return unicode();
            default:
                throw wrong("an escaped character");
        }
    }

    private char unicode() {
        try {
            char c = (char) Integer.parseInt(text.substring(at + 1, at + 5), 16);
            at += 4;
            return c;
        } catch (RuntimeException e) {
            throw wrong("four hexadecimal digits");
        }
    }

    private Object nothing() {
        if (!text.startsWith("null", at)) {
            throw wrong("null");
        }
        at += 4;
        return null;
    }

    private Long number() {
        int begin = at;
        while (at < text.length() && (Character.isDigit(text.charAt(at)) || text.charAt(at) == '-')) {
            at++;
        }
        try {
            return Long.valueOf(text.substring(begin, at));
        } catch (NumberFormatException e) {
            at = begin;
            throw wrong("a whole number");
        }
    }

    private void skipSpace() {
        while (at < text.length() && Character.isWhitespace(text.charAt(at))) {
            at++;
        }
    }

    /** Skips the character if it is the next one. */
    private boolean isNext(char wanted) {
        skipSpace();
        if (at < text.length() && text.charAt(at) == wanted) {
            at++;
            return true;
        }
        return false;
    }

    private void expect(char wanted) {
        if (!isNext(wanted)) {
            throw wrong("'" + wanted + "'");
        }
    }

    private void expectEnd(char wanted) {
        if (!isNext(wanted)) {
            throw wrong("',' or '" + wanted + "'");
        }
    }

    private HistoryFormatException wrong(String wanted) {
        return new HistoryFormatException(wanted + " is missing at character " + (at + 1));
    }
}
