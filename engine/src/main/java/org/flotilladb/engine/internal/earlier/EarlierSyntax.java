package org.flotilladb.engine.internal.earlier;

import java.util.List;
import java.util.function.UnaryOperator;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.DefinitionLoader.Attempt;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;
import org.h2.message.DbException;
import org.h2.util.StringUtils;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the definitions that an earlier version of H2 has stored and the present one rejects. This happens at each load. H2 stores the
 * new text when it next changes the object. Stateless.
 */
public final class EarlierSyntax {
    private EarlierSyntax() {}

    /** See {@link org.flotilladb.engine.internal.definition.DefinitionLoader.Rewriter}. */
    public static boolean loadRewritten(Database database, String stored, DbException firstError, Attempt attempt) {
        if (firstError.getErrorCode() != ErrorCode.DUPLICATE_TABLE_ALIAS_1) {
            return retryWithNextval(stored, firstError, attempt) == null;
        }
        DuplicateAliases aliases = new DuplicateAliases(stored, folding(database));
        DbException error;
        do {
            String sql = aliases.text();
            error = retryWithNextval(sql, attempt.errorOf(sql), attempt);
        } while (error != null && aliases.advance(error));
        return error == null;
    }

    private static @Nullable DbException retryWithNextval(String sql, @Nullable DbException error, Attempt attempt) {
        boolean isUnsupported = error != null && error.getErrorCode() == ErrorCode.FEATURE_NOT_SUPPORTED_1;
        String rewritten = isUnsupported ? withNextvalCalls(sql) : sql;
        return rewritten.equals(sql) ? error : attempt.errorOf(rewritten);
    }

    private static UnaryOperator<String> folding(Database database) {
        return database.getSettings().caseInsensitiveIdentifiers ? StringUtils::toUpperEnglish : name -> name;
    }

    /** H2 2.5 gave all groups of a query the same NEXT VALUE, and 2.6 rejects it there. NEXTVAL gives each group its own. */
    private static String withNextvalCalls(String sql) {
        List<SqlToken> tokens = SqlToken.code(sql);
        StringBuilder text = new StringBuilder();
        int copied = 0;
        for (int i = 0; i + 5 < tokens.size(); i++) {
            if (tokens.get(i).is("NEXT")
                    && tokens.get(i + 1).is("VALUE")
                    && tokens.get(i + 3).kind() == SqlToken.Kind.QUOTED_NAME
                    && tokens.get(i + 4).is(".")) {
                text.append(sql, copied, tokens.get(i).start()).append("NEXTVAL(");
                StringUtils.quoteStringSQL(text, Definition.name(tokens.get(i + 3)));
                StringUtils.quoteStringSQL(text.append(", "), Definition.name(tokens.get(i + 5)));
                text.append(')');
                copied = tokens.get(i + 5).end();
            }
        }
        return text.append(sql, copied, sql.length()).toString();
    }
}
