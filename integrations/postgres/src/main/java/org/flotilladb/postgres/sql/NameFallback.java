package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.BitSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Finds {@code ORDERS} for {@code "orders"}, and {@code "orders"} for {@code orders}. A name changes its case only where the
 * database refuses the statement otherwise, so of two tables that differ in case the statement gets the one that it names.
 */
public final class NameFallback {
    private static final int MAX_ATTEMPTS = 1000;
    private static final Pattern ARGUMENT = Pattern.compile("\"((?:[^\"]++|\"\")*+)\"");
    private static final Set<Integer> NOT_FOUND = Set.of(
            ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1,
            ErrorCode.TABLE_OR_VIEW_NOT_FOUND_WITH_CANDIDATES_2,
            ErrorCode.TABLE_OR_VIEW_NOT_FOUND_DATABASE_EMPTY_1,
            ErrorCode.COLUMN_NOT_FOUND_1,
            ErrorCode.SCHEMA_NOT_FOUND_1,
            ErrorCode.SEQUENCE_NOT_FOUND_1);

    /** Prepares a statement, without any other effect. */
    public interface Attempt {
        void run(TokenList tokens) throws SQLException;
    }

    private final TokenList written;
    private final NameRules rules;
    private final Attempt attempt;
    private int attempts;

    private NameFallback(TokenList written, NameRules rules, Attempt attempt) {
        this.written = written;
        this.rules = rules;
        this.attempt = attempt;
    }

    public static boolean isMissingName(SQLException e) {
        return NOT_FOUND.contains(e.getErrorCode());
    }

    /** Returns tokens that the attempt accepts, after it has failed for the written ones with this error. */
    public static TokenList resolve(TokenList written, SQLException failure, NameRules rules, Attempt attempt)
            throws SQLException {
        return new NameFallback(written, rules, attempt).resolve(failure);
    }

    private TokenList resolve(SQLException first) throws SQLException {
        BitSet changed = new BitSet();
        BitSet doubtful = new BitSet();
        for (SQLException failure = first; failure != null; ) {
            failure = mend(failure, changed, doubtful);
        }
        // The error does not say which occurrence of a name it means.
        for (int i = doubtful.nextSetBit(0); i >= 0; i = doubtful.nextSetBit(i + 1)) {
            changed.clear(i);
            changed.set(i, failureWith(changed) != null);
        }
        return tokens(changed);
    }

    /** Changes names so that this error goes away, and returns the next one. */
    private @Nullable SQLException mend(SQLException failure, BitSet changed, BitSet doubtful) throws SQLException {
        String missing = missingName(failure);
        if (missing == null) {
            throw failure;
        }
        int dot = missing.lastIndexOf('.');
        BitSet name = occurrences(List.of(missing, missing.substring(dot + 1)), failure, changed);
        BitSet qualifiers =
                occurrences(List.of(missing.substring(0, Math.max(0, dot)).split("\\.", -1)), failure, changed);
        if (dot > 0) {
            // Another table may have the column in the written case.
            String table = missing.substring(missing.lastIndexOf('.', dot - 1) + 1, dot);
            name.stream()
                    .filter(i -> written.is(i - 1, ".")
                            && !written.at(i - 2).unquoted().equalsIgnoreCase(table))
                    .boxed()
                    .toList()
                    .forEach(name::clear);
        }
        BitSet both = (BitSet) name.clone();
        both.or(qualifiers);
        for (BitSet option : new LinkedHashSet<>(List.of(name, qualifiers, both))) {
            if (option.isEmpty()) {
                continue;
            }
            changed.or(option);
            SQLException next = failureWith(changed);
            boolean isSame = next != null
                    && missing.equalsIgnoreCase(missingName(next))
                    && Objects.equals(kindOf(next), kindOf(failure));
            if (!isSame) {
                if (option.cardinality() > 1) {
                    doubtful.or(option);
                }
                return next;
            }
            changed.andNot(option);
        }
        throw failure;
    }

    /** The errors for a missing table differ only in their hints. */
    private static int kindOf(SQLException e) {
        return e.getErrorCode() / 10;
    }

    private static @Nullable String missingName(SQLException e) {
        Matcher argument = ARGUMENT.matcher(String.valueOf(e.getMessage()));
        return isMissingName(e) && argument.find() ? argument.group(1).replace("\"\"", "\"") : null;
    }

    private BitSet occurrences(List<String> names, SQLException failure, BitSet changed) {
        BitSet found = new BitSet();
        boolean isColumn = failure.getErrorCode() == ErrorCode.COLUMN_NOT_FOUND_1;
        for (int i = 0; i < written.size(); i++) {
            SqlToken token = written.at(i);
            if (token.isName() && !token.hasEscapes() && !changed.get(i) && names.contains(rules.stored(token))) {
                // A word such as DATE or COUNT may also be a type or a function.
                boolean isSyntax = token.kind() == SqlToken.Kind.WORD
                        && (written.is(i - 1, "::")
                                || written.at(i + 1).kind() == SqlToken.Kind.STRING
                                || written.is(i, "TIME", "ZONE")
                                || (isColumn && written.is(i + 1, "(")));
                found.set(i, !isSyntax);
            }
        }
        return found;
    }

    private @Nullable SQLException failureWith(BitSet changed) throws SQLException {
        if (++attempts > MAX_ATTEMPTS) {
            throw new PgException(
                    "54001", "too many names are in another case than in the database: write them without quotes");
        }
        try {
            attempt.run(tokens(changed));
            return null;
        } catch (SQLException e) {
            // Only the database's verdict on the text may decide about a name, and not a lost connection.
            if (isMissingName(e) || String.valueOf(e.getSQLState()).matches("(22|42|90|HY0).*")) {
                return e;
            }
            throw e;
        }
    }

    private TokenList tokens(BitSet changed) throws PgException {
        List<SqlToken> tokens = written.copy();
        changed.stream().forEach(i -> tokens.set(i, TokenList.name(NameRules.otherCase(rules.stored(written.at(i))))));
        return new TokenList(tokens);
    }
}
