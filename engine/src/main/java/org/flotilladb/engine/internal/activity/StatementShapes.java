package org.flotilladb.engine.internal.activity;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;

/** Removes the values from SQL, so that equal statements count together and no secret is shown. Stateless. */
public final class StatementShapes {
    static final int MAX_CHARS = 2000;

    /** Lists of values shrink, so a text may be much longer than its shape. */
    private static final int MAX_READ_CHARS = 16 * MAX_CHARS;

    private static final String NAME = "(?<name>\"_*+\"|`_*+`|[\\p{L}_][\\p{L}\\p{N}_$]*+)";
    private static final String VALUE = "[XxNnEe]?'[_']*+|\\$\\$_*+\\$?|[?$]\\d*+|\\.?\\d(?:[eE][+-]|[\\w.])*+";

    /** Matches in the code of a text. A word is matched whole, so that its digits are no number. */
    private static final Pattern PART = Pattern.compile(VALUE + "|" + NAME);

    /** A password may be a name by mistake. */
    private static final Pattern PART_OF_DDL =
            Pattern.compile("(?<password>(?i:PASSWORD|IDENTIFIED +BY)) ++[^ ;,)]++|" + PART);

    /** It sums up all executions. */
    private static final Pattern SCAN_COUNT = Pattern.compile("\\n *+/\\* scanCount: \\d++ \\*/");

    private static final Pattern SPACES = Pattern.compile(" {2,}");
    private static final Pattern LIST =
            Pattern.compile("(?<=\\bIN ?\\( ?)-?\\?(?: ?, ?-?\\?)++", Pattern.CASE_INSENSITIVE);
    private static final Pattern ROWS = Pattern.compile(
            "(\\((?:-?\\?|NULL|TRUE|FALSE|DEFAULT|[, ])++\\))(?: ?, ?\\((?:-?\\?|NULL|TRUE|FALSE|DEFAULT|[, ])*+(?:\\)|$))++",
            Pattern.CASE_INSENSITIVE);

    private StatementShapes() {}

    /** The text in one line, without comments, with {@code ?} for each value and {@code ...} for further values and rows of a list. */
    public static String of(String sql, boolean isDdl) {
        String read = sql.substring(0, Math.min(sql.length(), MAX_READ_CHARS));
        String shape =
                SPACES.matcher(withoutValues(read, isDdl)).replaceAll(" ").strip();
        shape = ROWS.matcher(LIST.matcher(shape).replaceAll("?, ...")).replaceAll("$1, ...");
        return shortened(read.length() < sql.length() && !shape.endsWith("...") ? shape + " ..." : shape);
    }

    /** A plan keeps its lines and its comments, in which H2 names indexes and their conditions. */
    static String ofPlan(String plan) {
        String read = plan.substring(0, Math.min(plan.length(), MAX_READ_CHARS));
        // Marks that the scanner takes for code. Within a literal they vanish with it.
        String marked = SCAN_COUNT
                .matcher(read)
                .replaceAll("")
                .replace("/*", "#<")
                .replace("*/", ">#")
                .replace('\n', '\u00b6');
        return shortened(withoutValues(marked, false)
                .replace("#<", "/*")
                .replace(">#", "*/")
                .replace('\u00b6', '\n'));
    }

    private static String withoutValues(String sql, boolean isDdl) {
        String code = SqlScanner.code(sql);
        Matcher part = (isDdl ? PART_OF_DDL : PART).matcher(code);
        StringBuilder text = new StringBuilder(sql.length());
        int end = 0;
        while (part.find()) {
            text.append(code, end, part.start());
            end = part.end();
            if (part.start("name") >= 0) {
                text.append(sql, part.start(), end);
            } else {
                text.append(isDdl && part.start("password") >= 0 ? part.group("password") + " ?" : "?");
            }
        }
        return text.append(code, end, code.length()).toString();
    }

    static String shortened(String text) {
        return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS - 3) + "...";
    }
}
