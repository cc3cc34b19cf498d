package org.flotilladb.engine.internal.translation;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.h2.ConflictClause;
import org.flotilladb.engine.internal.h2.HiddenColumn;
import org.h2.api.ErrorCode;
import org.h2.constraint.Constraint;
import org.h2.constraint.ConstraintUnique;
import org.h2.engine.NullsDistinct;
import org.h2.engine.SessionLocal;
import org.h2.index.Index;
import org.h2.message.DbException;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.table.TableBase;
import org.h2.util.HasSQL;
import org.jspecify.annotations.Nullable;

/** Finds the index that ON CONFLICT means, and writes the statements that a {@link ConflictClause} runs for a row. Used once. */
final class OnConflict {
    private static final String EXCLUDED = "EXCLUDED";

    private final SessionLocal session;
    private final TokenList statement;
    private final Table table;
    private final TokenList aliased;
    /** The statements get the values of the proposed row as parameters after these. */
    private final int userParameters;

    OnConflict(SessionLocal session, TokenList statement, TokenList name, SqlToken alias) {
        this.session = session;
        this.statement = statement;
        this.table = Catalog.table(session, name);
        this.aliased = Rewrite.of(name, "AS", alias);
        this.userParameters = statement.copy().stream()
                .filter(token -> token.kind() == SqlToken.Kind.PARAMETER)
                .mapToInt(OnConflict::numberOf)
                .max()
                .orElse(0);
    }

    private static int numberOf(SqlToken parameter) {
        if (!parameter.text().matches(".\\d{1,5}")) {
            throw Refusals.syntax("a number for each parameter, or for none");
        }
        return Integer.parseInt(parameter.text().substring(1));
    }

    /** @param in the tokens after ON CONFLICT */
    ConflictClause clause(TokenList in, boolean isOneRow) {
        if (!(table instanceof TableBase)
                || Stream.of("FINAL", "NEW", "OLD").anyMatch(each -> statement.has(each, "TABLE", "("))) {
            throw Refusals.of("ON CONFLICT for a view, a linked table, or the rows of another change", "use MERGE");
        }
        int action = in.find(0, Set.of("DO"));
        Index arbiter = arbiter(in.part(0, action));
        if (in.is(action, "DO", "NOTHING") && action + 2 == in.size()) {
            return new ConflictClause(
                    session,
                    arbiter,
                    userParameters,
                    arbiter == null ? null : search(arbiter, ""),
                    null,
                    isOneRow,
                    false);
        } else if (!in.is(action, "DO", "UPDATE", "SET") || arbiter == null) {
            throw Refusals.syntax("ON CONFLICT DO NOTHING, or ON CONFLICT (columns) DO UPDATE SET");
        }
        TokenList rest = withProposedValues(in.part(action + 2, in.size()));
        int where = rest.find(0, Set.of("WHERE", "FROM"));
        while (rest.is(where - 1, "DISTINCT", "FROM")) {
            where = rest.find(where + 1, Set.of("WHERE", "FROM"));
        }
        boolean hasCondition = where < rest.size();
        String update = Rewrite.of(
                        "UPDATE",
                        aliased,
                        rest.range(0, where),
                        "WHERE",
                        keyOf(arbiter),
                        hasCondition
                                ? Rewrite.of(
                                        "AND CASE WHEN", rest.range(where + 1, rest.size()), "THEN TRUE ELSE FALSE END")
                                : "")
                .text();
        if (rest.is(where, "FROM")) {
            throw Refusals.syntax("a subquery instead of FROM in DO UPDATE");
        }
        ConflictClause clause = new ConflictClause(
                session,
                arbiter,
                userParameters,
                search(arbiter, hasCondition ? "FOR UPDATE" : ""),
                update,
                isOneRow,
                hasCondition);
        if (!isOneRow && clause.readsOtherRows()) {
            throw Refusals.of(
                    "A subquery of the same table in the DO UPDATE of several rows",
                    "insert one row with each statement, or use MERGE");
        }
        return clause;
    }

    private String search(Index arbiter, String locks) {
        return Rewrite.of("SELECT _ROWID_ FROM", aliased, "WHERE", keyOf(arbiter), locks)
                .text();
    }

    private String keyOf(Index index) {
        boolean matchesNull = index.getIndexType().getEffectiveNullsDistinct() != NullsDistinct.DISTINCT;
        return keys(index)
                .map(column -> column.getSQL(HasSQL.DEFAULT_SQL_FLAGS)
                        + (matchesNull && column.isNullable() ? " IS NOT DISTINCT FROM " : " = ")
                        + proposed(column))
                .collect(Collectors.joining(" AND "));
    }

    private static Stream<Column> keys(Index index) {
        return Arrays.stream(index.getColumns()).limit(index.getUniqueColumnCount());
    }

    private String proposed(Column column) {
        return "?" + (userParameters + column.getColumnId() + 1);
    }

    private TokenList withProposedValues(TokenList in) {
        Rewrite out = new Rewrite(in);
        for (int i = 0; i < in.size(); i++) {
            if (in.at(i).isName()
                    && in.at(i).unquoted().equalsIgnoreCase(EXCLUDED)
                    && !in.is(i - 1, ".")
                    && !table.doesColumnExist(in.is(i + 1, ".") ? "" : Catalog.stored(session, in.at(i)))) {
                if (!in.is(i + 1, ".") || !in.at(i + 2).isName()) {
                    throw Refusals.of("This use of the name EXCLUDED", "write EXCLUDED.column");
                }
                Column column = table.getColumn(Catalog.stored(session, in.at(i + 2)));
                out.replace(
                        i,
                        i + 3,
                        "CAST(",
                        proposed(column),
                        "AS",
                        column.getType().getSQL(HasSQL.DEFAULT_SQL_FLAGS),
                        ")");
            }
        }
        return out.result();
    }

    /** The name that PostgreSQL gives a constraint without one. */
    private String defaultName(ConstraintUnique unique) {
        return unique.getConstraintType() == Constraint.Type.PRIMARY_KEY
                ? table.getName() + "_pkey"
                : Arrays.stream(unique.getColumns())
                        .map(each -> each.column.getName())
                        .collect(Collectors.joining("_", table.getName() + "_", "_key"));
    }

    /** Null if each unique index counts. */
    private @Nullable Index arbiter(TokenList target) {
        if (target.size() == 0) {
            return null;
        } else if (target.is(0, "ON", "CONSTRAINT") && target.size() == 3) {
            String name = Catalog.stored(session, target.at(2));
            return StreamSupport.stream(table.getConstraints().spliterator(), false)
                    .filter(each -> each instanceof ConstraintUnique unique
                            && (unique.getName().equals(name)
                                    || defaultName(unique).equalsIgnoreCase(name)))
                    .min(Comparator.comparing(each -> !each.getName().equals(name)))
                    .orElseThrow(() -> DbException.get(ErrorCode.CONSTRAINT_NOT_FOUND_1, name))
                    .getIndex();
        }
        int end = target.next(0);
        if (!target.is(0, "(") || (end < target.size() && !target.is(end, "WHERE"))) {
            throw Refusals.syntax("ON CONFLICT (columns), or ON CONFLICT ON CONSTRAINT name");
        }
        Set<String> keys = Catalog.parsed(session, aliased, target.split(1, end - 1, ",")).stream()
                .map(HiddenColumn::textOf)
                .collect(Collectors.toSet());
        Set<String> known = end == target.size()
                ? Set.of()
                : HiddenColumn.conjunctsOf(
                        Catalog.parsed(session, aliased, List.of(target.part(end + 1, target.size())))
                                .getFirst());
        // An index of all rows finds each conflict that one with a condition finds.
        return table.getIndexes().stream()
                .filter(index -> keys.equals(keys(index)
                        .map(HiddenColumn::keyText)
                        .filter(Objects::nonNull)
                        .collect(Collectors.toSet())))
                .filter(index -> known.containsAll(HiddenColumn.conditionsOf(index)))
                .min(Comparator.comparing((Index index) ->
                                HiddenColumn.conditionsOf(index).size())
                        .thenComparing(
                                index -> index.getIndexType().getEffectiveNullsDistinct() == NullsDistinct.DISTINCT))
                .orElseThrow(() -> DbException.fromUser(
                        "42P10",
                        "No unique index of " + table.getTraceSQL()
                                + " matches the target of ON CONFLICT: name all its columns, and repeat its WHERE"));
    }
}
