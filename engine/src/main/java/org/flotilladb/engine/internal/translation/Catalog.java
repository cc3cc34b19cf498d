package org.flotilladb.engine.internal.translation;

import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.h2.command.Parser;
import org.h2.command.query.Query;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.function.CastSpecification;
import org.h2.table.Table;
import org.h2.util.StringUtils;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/** What the rules ask the catalog of a session. Stateless. */
final class Catalog {
    private Catalog() {}

    /** The name that H2 reads in a token. */
    static String stored(SessionLocal session, SqlToken name) {
        var settings = session.getDatabase().getSettings();
        if (name.kind() != SqlToken.Kind.WORD && !name.text().startsWith("`")) {
            return name.unquoted();
        }
        return settings.databaseToUpper
                ? StringUtils.toUpperEnglish(name.unquoted())
                : settings.databaseToLower ? StringUtils.toLowerEnglish(name.unquoted()) : name.unquoted();
    }

    /** Throws H2's error if it does not exist. */
    static Table table(SessionLocal session, TokenList name) {
        return new Parser(session).parseTableName(name.text());
    }

    /** Lets H2 parse expressions on the columns of a table. */
    static List<Expression> parsed(SessionLocal session, Object table, List<TokenList> expressions) {
        Query query = (Query) session.prepare(Rewrite.of("SELECT", Rewrite.joined(expressions, ","), "FROM", table)
                .text());
        if (query.getExpressions().size() != expressions.size()) {
            throw Refusals.syntax("a column or an expression");
        }
        // pg_dump casts each VARCHAR to a text, and queries do not.
        CommandTree.replace(
                query,
                _ -> true,
                part -> part instanceof CastSpecification cast
                                && cast.getType().equals(TypeInfo.TYPE_VARCHAR)
                                && cast.getSubexpression(0).getType().getValueType() == Value.VARCHAR
                        ? cast.getSubexpression(0)
                        : part);
        return query.getExpressions().stream()
                .map(Expression::getNonAliasExpression)
                .toList();
    }

    /** A function of the user has precedence. */
    static boolean hasFunction(SessionLocal session, SqlToken name) {
        return Stream.concat(
                        Stream.of(session.getCurrentSchemaName()),
                        Stream.ofNullable(session.getSchemaSearchPath()).flatMap(Arrays::stream))
                .map(session.getDatabase()::findSchema)
                .anyMatch(schema -> schema != null
                        && !schema.isTemporary()
                        && schema.findFunctionOrAggregate(stored(session, name)) != null);
    }

    /** The name of a function in the schema FLOTILLA. */
    static String function(String name) {
        return "FLOTILLA." + name;
    }
}
