package org.flotilladb.driver.csv;

import static org.flotilladb.engine.SqlText.contains;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.store.fs.FilePath;

/**
 * Rewrites calls of {@code CSVREAD} so that they open the file through {@link CsvFile}. This applies if the statement
 * has the file name as a literal and no encoding. H2 itself would read the header of every file as UTF-8 with commas.
 * Connections and statements pass each SQL text through this class on the caller's thread. It has no state.
 */
public final class CsvCalls {
    private static final String TEXT = "'((?:[^']|'')*)'";

    private static final Pattern CALL = Pattern.compile(
            "\\bCSVREAD\\s*\\(\\s*" + TEXT + "(?=\\s*(?:,\\s*(?:NULL|" + TEXT + ")\\s*(?:,\\s*" + TEXT + "\\s*)?)?\\))",
            Pattern.CASE_INSENSITIVE);

    private static final Pattern OPENED = Pattern.compile(CsvFile.SCHEME + ":[01]:");

    static {
        FilePath.register(new CsvFile());
    }

    private CsvCalls() {}

    /** Returns the statement for H2. */
    public static String forH2(String sql) {
        if (sql == null || !contains(sql, "CSVREAD")) {
            return sql;
        }
        StringBuilder text = new StringBuilder();
        int copied = 0;
        Matcher call = CALL.matcher(sql);
        for (List<Token> statement : SqlTokens.statements(sql)) {
            // The text of a view is stored and read by other processes, so it is not changed.
            if (definesView(statement)) {
                continue;
            }
            for (Token token : statement) {
                if (token.is("CSVREAD")
                        && call.region(token.start(), sql.length()).lookingAt()) {
                    text.append(sql, copied, call.start()).append(opened(call));
                    copied = call.end();
                }
            }
        }
        return copied == 0 ? sql : text.append(sql, copied, sql.length()).toString();
    }

    private static boolean definesView(List<Token> statement) {
        return statement.get(0).is("CREATE")
                && statement.stream().takeWhile(token -> !token.is("TABLE")).anyMatch(token -> token.is("VIEW"));
    }

    private static String opened(MatchResult call) {
        String options = call.group(3) == null ? "" : call.group(3);
        boolean hasOptions = options.contains("=");
        if ((!options.isEmpty() && !hasOptions) || contains(options, "charset")) {
            return call.group();
        }
        String separated = contains(options, "fieldSeparator") ? "1" : "0";
        return call.group().replaceFirst("'", "'" + CsvFile.SCHEME + ':' + separated + ':');
    }

    /** Returns the original statement for messages. */
    public static String forUser(String sql) {
        return sql == null || !sql.contains(CsvFile.SCHEME)
                ? sql
                : OPENED.matcher(sql).replaceAll("");
    }
}
