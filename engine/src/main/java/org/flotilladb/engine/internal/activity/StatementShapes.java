package org.flotilladb.engine.internal.activity;

import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlToken;

/** Removes the values from SQL, so that equal statements count together and no secret is shown. Stateless. */
public final class StatementShapes {
    static final int MAX_CHARS = 2000;

    /** Lists of values shrink, so a text may be much longer than its shape. */
    private static final int MAX_READ_CHARS = 16 * MAX_CHARS;

    private static final Set<String> STRING_PREFIXES = Set.of("X", "N", "E");
    private static final Set<String> AFTER_PASSWORD = Set.of(";", ",", ")");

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
        String shape = SPACES.matcher(withoutValues(read, isDdl, false))
                .replaceAll(" ")
                .strip();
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
        String shape = withoutValues(marked, false, true)
                .replace("#<", "/*")
                .replace(">#", "*/")
                .replace('\u00b6', '\n');
        // The tables and indexes follow the columns, so a plan needs more room than a statement.
        return read.length() < plan.length() ? shape + " ..." : shape;
    }

    /** @param inNames whether names in quotes lose their values, too: H2 names a column of a derived table after its expression */
    private static String withoutValues(String sql, boolean isDdl, boolean inNames) {
        List<SqlToken> tokens = SqlToken.code(sql);
        StringBuilder text = new StringBuilder(sql.length());
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken token = tokens.get(i);
            text.append(" ".repeat(token.start() - SqlToken.at(tokens, i - 1).end()));
            // A password may be a name by mistake.
            boolean isPassword = isDdl && followsPasswordKeyword(tokens, i) && !token.isIn(AFTER_PASSWORD);
            int last = i;
            while (isPassword
                    ? touchesNext(tokens, last) && !tokens.get(last + 1).isIn(AFTER_PASSWORD)
                    : continuesValue(tokens, i, last)) {
                last++;
            }
            boolean isValue = isPassword || last > i || !(token.isName() || token.kind() == SqlToken.Kind.SYMBOL);
            boolean mayHaveValue = inNames && token.kind() == SqlToken.Kind.QUOTED_NAME;
            text.append(isValue ? "?" : mayHaveValue ? nameWithoutValues(token) : token.text());
            i = last;
        }
        return text.toString();
    }

    private static String nameWithoutValues(SqlToken name) {
        String masked = withoutValues(name.unquoted(), false, true);
        return masked.equals(name.unquoted()) ? name.text() : '"' + masked.replace("\"", "\"\"") + '"';
    }

    private static boolean followsPasswordKeyword(List<SqlToken> tokens, int index) {
        SqlToken before = SqlToken.at(tokens, index - 1);
        return before.is("PASSWORD")
                || (before.is("BY") && SqlToken.at(tokens, index - 2).is("IDENTIFIED"));
    }

    /** Joins the parts of {@code X'ff'} and {@code 0x1F}. */
    private static boolean continuesValue(List<SqlToken> tokens, int first, int last) {
        SqlToken next = SqlToken.at(tokens, last + 1);
        return touchesNext(tokens, last)
                && (tokens.get(first).kind() == SqlToken.Kind.NUMBER
                        ? next.kind() == SqlToken.Kind.WORD
                        : tokens.get(last).isIn(STRING_PREFIXES) && next.kind() == SqlToken.Kind.STRING);
    }

    private static boolean touchesNext(List<SqlToken> tokens, int index) {
        return index + 1 < tokens.size()
                && tokens.get(index).end() == tokens.get(index + 1).start();
    }

    static String shortened(String text) {
        return text.length() <= MAX_CHARS ? text : text.substring(0, MAX_CHARS - 3) + "...";
    }
}
