package org.flotilladb.server.cli.shell.output;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.ErrorFormatter;

/**
 * The place in a statement to which an error refers. JDBC has no field for it. H2 marks it in the message of a syntax
 * error, and quotes a name that it has not found.
 *
 * @param message the message without its copy of the statement
 */
public record ErrorPlace(int index, String message) {
    private static final String MARK = "[*]";
    /** H2 doubles a backslash, and writes an invisible character with hexadecimal digits. */
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:\\\\|(\\+\\p{XDigit}{6}|\\p{XDigit}{4}))");

    private static final Set<Integer> SYNTAX_CODES = Set.of(42000, 42001);
    /** H2's codes for an unknown or ambiguous table, column, index, function, schema, sequence or type. */
    private static final Set<Integer> NAME_CODES =
            Set.of(42102, 42103, 42104, 42112, 42122, 50004, 90022, 90036, 90037, 90059, 90079);

    public static Optional<ErrorPlace> of(String sql, SQLException error) {
        String message = String.valueOf(error.getMessage());
        int quote = message.indexOf('"');
        boolean isSyntax = SYNTAX_CODES.contains(error.getErrorCode());
        if (quote < 0 || !(isSyntax || NAME_CODES.contains(error.getErrorCode()))) {
            return Optional.empty();
        }
        SqlToken quoted = SqlToken.head(message.substring(quote), 1).get(0);
        String subject = unescaped(quoted.unquoted());
        int index = isSyntax ? markIndex(sql, subject) : nameIndex(sql, subject);
        if (index < 0) {
            return Optional.empty();
        }
        String shortened = isSyntax ? "Syntax error" + message.substring(quote + quoted.end()) : message;
        return Optional.of(new ErrorPlace(index, ErrorFormatter.of(new SQLException(shortened, error.getSQLState()))));
    }

    private static String unescaped(String text) {
        return ESCAPE.matcher(text)
                .replaceAll(escape -> Matcher.quoteReplacement(
                        escape.group(1) == null ? "\\" : Character.toString(Integer.parseInt(escape.group(1), 16))));
    }

    /** The statement itself may contain the mark, so the place is where both texts begin to differ. */
    private static int markIndex(String sql, String marked) {
        int index = 0;
        while (index < sql.length() && index < marked.length() && sql.charAt(index) == marked.charAt(index)) {
            index++;
        }
        return marked.startsWith(MARK, index) ? index : -1;
    }

    /** Prefers a place where the name stands alone to one where it is a part of a longer name. */
    private static int nameIndex(String sql, String name) {
        List<SqlToken> tokens = SqlToken.code(sql);
        int partIndex = -1;
        for (int first = 0; first < tokens.size(); first++) {
            String chain = "";
            for (int last = first; SqlToken.at(tokens, last).isName(); last += 2) {
                chain += tokens.get(last).unquoted();
                boolean continues = SqlToken.at(tokens, last + 1).is(".");
                if (chain.equalsIgnoreCase(name)) {
                    if (!continues && !SqlToken.at(tokens, first - 1).is(".")) {
                        return tokens.get(first).start();
                    }
                    partIndex = partIndex < 0 ? tokens.get(first).start() : partIndex;
                }
                if (!continues || chain.length() >= name.length()) {
                    break;
                }
                chain += ".";
            }
        }
        return partIndex;
    }
}
