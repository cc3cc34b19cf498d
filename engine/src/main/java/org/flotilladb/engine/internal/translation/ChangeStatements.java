package org.flotilladb.engine.internal.translation;

import java.util.Set;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.ConflictClause;
import org.h2.command.Prepared;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.jspecify.annotations.Nullable;

/** INSERT, UPDATE and DELETE with RETURNING or ON CONFLICT. Stateless. */
final class ChangeStatements {
    private static final Set<String> VERBS = Set.of("INSERT", "UPDATE", "DELETE");

    private ChangeStatements() {}

    /** Returns null if the statement has neither. */
    static @Nullable Translation translate(SessionLocal session, TokenList written) {
        TokenList in = withQueryAsSource(written);
        if (!in.isIn(0, VERBS)) {
            return null;
        }
        int returning = SqlGrammar.returning(in);
        int nameStart = Math.min(in.size(), in.is(0, "UPDATE") ? 1 : 2);
        int nameEnd = in.nameEnd(nameStart);
        boolean hasAlias = in.is(nameEnd, "AS") || (!in.is(0, "INSERT") && SqlGrammar.isName(in.at(nameEnd)));
        int aliasEnd = Math.min(returning, !hasAlias ? nameEnd : in.is(nameEnd, "AS") ? nameEnd + 2 : nameEnd + 1);
        int conflict = in.is(0, "INSERT", "INTO") ? conflict(in, returning) : returning;
        if (conflict == in.size() || conflict < aliasEnd || aliasEnd < nameEnd) {
            return in == written ? null : Translation.of(in, false, null);
        }
        SqlToken alias = in.at(aliasEnd - 1);
        if (returning < in.size()) {
            checkReturned(session, in.part(returning + 1, in.size()), in.part(nameStart, nameEnd), alias);
        }
        // H2's INSERT has no alias.
        TokenList change =
                Rewrite.of(in.range(0, in.is(0, "INSERT") ? nameEnd : aliasEnd), in.range(aliasEnd, conflict));
        ConflictClause clause = conflict == returning
                ? null
                : new OnConflict(session, in, in.part(nameStart, nameEnd), alias)
                        .clause(in.part(conflict + 2, returning), isOneRow(in, aliasEnd, conflict));
        return returning == in.size()
                ? Translation.of(change, false, clause)
                : Translation.of(
                        Rewrite.of(
                                "SELECT",
                                in.range(returning + 1, in.size()),
                                in.is(0, "DELETE") ? "FROM OLD TABLE (" : "FROM FINAL TABLE (",
                                change,
                                ") AS",
                                alias),
                        true,
                        clause);
    }

    /** H2 computes the list after the change, and asks for no right to read the new rows. */
    private static void checkReturned(SessionLocal session, TokenList list, TokenList name, SqlToken alias) {
        Table table = Catalog.table(session, name);
        session.getUser().checkTableRight(table, Right.SELECT);
        if (list.has("SELECT")) {
            Prepared query = session.prepare(
                    Rewrite.of("SELECT", list, "FROM", name, "AS", alias).text());
            if (CommandTree.any(
                    query,
                    part -> part instanceof TableFilter filter
                            && filter.getTable().equals(table)
                            && !query.equals(filter.getSelect()))) {
                throw Refusals.of(
                        "A subquery of the changed table in RETURNING",
                        "read the old rows with SELECT ... FROM OLD TABLE (UPDATE ...)");
            }
        }
    }

    /** The ON of a join may begin with a table or a function of that name, but neither is followed by DO. */
    private static int conflict(TokenList in, int end) {
        int found = end;
        for (int at = 0; at < end; at = in.next(at)) {
            if (in.is(at, "ON", "CONFLICT")) {
                found = at;
            } else if (in.is(at, "DO", "NOTHING") || in.is(at, "DO", "UPDATE")) {
                return found;
            }
        }
        return end;
    }

    private static boolean isOneRow(TokenList in, int afterTable, int end) {
        int values = in.find(afterTable, Set.of("VALUES", "SELECT", "WITH"));
        return in.is(values, "VALUES") && (values + 1 == end || in.next(values + 1) == end);
    }

    /** H2 knows WITH only before the query of an INSERT. */
    private static TokenList withQueryAsSource(TokenList in) {
        int insert = in.is(0, "WITH") ? in.find(0, Set.of("INSERT", "SELECT")) : -1;
        int select = in.is(insert, "INSERT", "INTO") ? in.find(insert, Set.of("SELECT", "WITH")) : -1;
        return in.is(select, "SELECT")
                ? Rewrite.of(in.range(insert, select), in.range(0, insert), in.range(select, in.size()))
                : in;
    }
}
