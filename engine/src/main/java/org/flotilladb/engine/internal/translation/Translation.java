package org.flotilladb.engine.internal.translation;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.TranslatedText;
import org.flotilladb.engine.internal.h2.ConflictClause;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.h2.api.ErrorCode;
import org.h2.expression.ParameterInterface;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;
import org.h2.util.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * What runs in place of a user's text. It refers to the objects of one mirror, and is valid as long as a description.
 *
 * @param clause null unless it has ON CONFLICT
 * @param steps DDL statements that must run as one job, instead of the tokens
 * @param refusal what an execution must throw, or null. An outdated catalog may be its cause
 */
public record Translation(
        String sql,
        TokenList tokens,
        boolean returnsRows,
        @Nullable ConflictClause clause,
        List<String> steps,
        @Nullable SQLException refusal)
        implements TranslatedText {
    /** Can be prepared, and is never executed. */
    private static final String NOTHING = "COMMIT";

    private static final String MARK = "[*]";

    static Translation of(TokenList tokens, boolean returnsRows, @Nullable ConflictClause clause) {
        // H2 shares the plan of a text, which must not have the parameters of another clause.
        String sql = tokens.text() + (clause == null ? "" : " /* " + clause.fingerprint() + " */");
        return new Translation(sql, tokens, returnsRows, clause, List.of(), null);
    }

    static Translation ofSteps(List<String> steps) {
        return new Translation(NOTHING, Rewrite.of(), false, null, steps, null);
    }

    static Translation refused(SQLException refusal) {
        return new Translation(NOTHING, Rewrite.of(), false, null, List.of(), refusal);
    }

    /** Refuses a definition that a node of an earlier release could not load. */
    public static Translation afterUpgrade() {
        return refused(Refusals.of(
                        "A function of JSON or of PostgreSQL in a definition, while the cluster has nodes of an earlier release,",
                        "upgrade all nodes first")
                .getSQLException());
    }

    public boolean storesOwnFunction() {
        return storesOwnFunction((steps.isEmpty() ? tokens : Rewrite.of(steps.getFirst())).copy());
    }

    public static boolean storesOwnFunction(List<SqlToken> definition) {
        return SqlToken.at(definition, 0).isIn(Set.of("CREATE", "ALTER"))
                && IntStream.range(3, definition.size())
                        .anyMatch(i -> definition.get(i - 3).unquoted().equalsIgnoreCase("FLOTILLA")
                                && definition.get(i - 2).is(".")
                                && definition.get(i).is("("));
    }

    /** Whether H2 runs {@link #sql}. */
    public boolean hasText() {
        return tokens.size() > 0;
    }

    @Override
    public void complete(PreparedStatement h2) {
        // A DDL statement may be a proxy, and has no clause.
        if (clause != null) {
            complete(H2Statements.parameters(h2));
        }
    }

    @Override
    public void complete(List<? extends ParameterInterface> parameters) {
        if (clause != null) {
            clause.addParameters(parameters);
        }
    }

    /** Returns an error that shows the user's text. */
    public SQLException withText(SQLException e, String written) {
        if (!(e instanceof JdbcException h2) || h2.getOriginalMessage() == null) {
            return e;
        }
        String message = h2.getOriginalMessage();
        int mark = message.indexOf(MARK);
        if (mark >= 0
                && (e.getErrorCode() == ErrorCode.SYNTAX_ERROR_1 || e.getErrorCode() == ErrorCode.SYNTAX_ERROR_2)) {
            int expected = message.indexOf("; expected \"", mark);
            int place = placeOf(message.substring(message.indexOf('"') + 1, mark), written);
            message = DbException.getSyntaxError(written, place).getSQLException() instanceof JdbcException marked
                    ? marked.getOriginalMessage() + (expected < 0 ? "" : message.substring(expected))
                    : message;
        }
        SQLException shown = DbException.getJdbcSQLException(
                message, written, e.getSQLState(), e.getErrorCode(), e.getCause(), null);
        shown.setNextException(e.getNextException());
        return shown;
    }

    /** The place in the user's text of the token that follows a beginning of ours. The end if H2 has rejected another text. */
    private int placeOf(String quotedBeginning, String written) {
        String beginning = StringUtils.decodeUnicodeStringSQL(quotedBeginning.replace("\"\"", "\""), '\\');
        for (int i = 0, at = 0; i < tokens.size() && sql.startsWith(beginning); i++) {
            at = sql.indexOf(tokens.at(i).text(), at) + tokens.at(i).text().length();
            if (at > beginning.length() && tokens.at(i).start() >= 0) {
                return tokens.at(i).start();
            }
        }
        return written.length();
    }
}
