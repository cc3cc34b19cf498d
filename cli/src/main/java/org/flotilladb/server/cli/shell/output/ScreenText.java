package org.flotilladb.server.cli.shell.output;

import java.util.ArrayList;
import java.util.List;
import org.jline.utils.WCWidth;

/** Measures, escapes and wraps text for a terminal. Stateless. */
public final class ScreenText {
    private ScreenText() {}

    /** Keeps a value in its line and column: backslash, tab and line breaks are written as two characters. */
    static String inOneLine(String value) {
        return value.replace("\\", "\\\\")
                .replace("\t", "\\t")
                .replace("\n", "\\n")
                .replace("\r", "\\r");
    }

    /** Escapes the characters that a terminal would interpret or hide, except for tabs and line feeds. */
    public static String harmless(String text) {
        StringBuilder escaped = new StringBuilder(text.length());
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (isHidden(c)) {
                escaped.append(String.format("\\u%04x", (int) c));
            } else {
                escaped.append(c);
            }
        }
        return escaped.toString();
    }

    /** Besides the control characters: the spaces without width, and the marks that reorder text or break lines. */
    private static boolean isHidden(char c) {
        return Character.isISOControl(c)
                ? c != '\t' && c != '\n'
                : c == 0x200B || c == 0xFEFF || (c >= 0x2028 && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
    }

    /** Returns a text as one line in which each character is visible. */
    public static String visible(String text) {
        return harmless(inOneLine(text));
    }

    /** Returns the number of terminal columns: zero for combining marks, two for wide East Asian characters. */
    static int width(String text) {
        int width = 0;
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            width += width(c);
            i += Character.charCount(c);
        }
        return width;
    }

    private static int width(int codePoint) {
        return codePoint < 0x7F ? 1 : Math.max(0, WCWidth.wcwidth(codePoint));
    }

    /** Breaks a line into lines of at most this width, after a blank where it can. No character is lost. */
    public static List<String> wrap(String text, int maxWidth) {
        List<String> lines = new ArrayList<>(1);
        int start = 0;
        int afterBlank = 0;
        int width = 0;
        for (int i = 0; i < text.length(); ) {
            int c = text.codePointAt(i);
            if (width + width(c) > maxWidth && i > start) {
                i = afterBlank > start ? afterBlank : i;
                lines.add(text.substring(start, i));
                start = i;
                width = 0;
            } else {
                width += width(c);
                i += Character.charCount(c);
                afterBlank = c == ' ' && width > maxWidth / 3 ? i : afterBlank;
            }
        }
        lines.add(text.substring(start));
        return lines;
    }

    /** Returns the line of a statement that contains an index, and a line with a caret below this character. */
    static List<String> pointer(String label, String sql, int index, int columns) {
        int lineStart = sql.lastIndexOf('\n', index - 1) + 1;
        int lineEnd = sql.indexOf('\n', index);
        String before = harmless(sql.substring(lineStart, index).replace('\t', ' '));
        String after = sql.substring(index, lineEnd < 0 ? sql.length() : lineEnd);
        after = harmless(after.stripTrailing().replace('\t', ' '));
        int room = Math.max(20, columns - label.length() - 1);
        int maxBefore = Math.max(room / 2, room - width(after));
        if (width(before) > maxBefore) {
            String end = wrap(new StringBuilder(before).reverse().toString(), maxBefore - 3)
                    .get(0);
            before = "..." + new StringBuilder(end).reverse();
        }
        if (width(before) + width(after) > room) {
            after = wrap(after, room - width(before) - 3).get(0) + "...";
        }
        return List.of(label + before + after, " ".repeat(label.length() + width(before)) + "^");
    }
}
