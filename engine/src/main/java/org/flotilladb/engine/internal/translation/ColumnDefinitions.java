package org.flotilladb.engine.internal.translation;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.Rewrite;
import org.flotilladb.engine.SqlGrammar;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.value.Value;

/** The definitions of columns in CREATE TABLE and ALTER TABLE, which H2 wants in one order and in one list. Stateless. */
final class ColumnDefinitions {
    private static final Set<String> CONSTRAINTS = Set.of("CONSTRAINT", "PRIMARY", "UNIQUE", "FOREIGN", "CHECK");
    /** What may follow the expression of a default. */
    private static final Set<String> CLAUSES =
            Set.of("CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "REFERENCES", "NOT", "NULL", "COMMENT", "ON");

    private ColumnDefinitions() {}

    static TokenList rewrite(SessionLocal session, TokenList in) {
        int table = in.find(0, Set.of("TABLE", "AS", "ON"));
        if (!in.is(table, "TABLE") || !in.isIn(0, Set.of("CREATE", "ALTER"))) {
            return in;
        }
        int name = table + (in.is(table + 1, "IF", "EXISTS") ? 3 : in.is(table + 1, "IF", "NOT", "EXISTS") ? 4 : 1);
        int rest = in.nameEnd(name);
        TokenList out = in;
        if (in.is(0, "ALTER")) {
            out = Rewrite.of(in.range(0, rest), actions(session, in.part(name, rest), in.split(rest, in.size(), ",")));
        } else if (in.is(rest, "(")) {
            int end = in.next(rest) - 1;
            List<TokenList> elements = in.split(rest + 1, end, ",").stream()
                    .map(ColumnDefinitions::column)
                    .toList();
            out = Rewrite.of(in.range(0, rest + 1), Rewrite.joined(elements, ","), in.range(end, in.size()));
        }
        return texts(out).equals(texts(in)) ? in : out;
    }

    private static List<String> texts(TokenList tokens) {
        return tokens.copy().stream().map(SqlToken::text).toList();
    }

    private static TokenList actions(SessionLocal session, TokenList table, List<TokenList> actions) {
        if (actions.size() == 1) {
            TokenList only = actions.getFirst();
            int start = elementStart(only);
            if (only.is(0, "ALTER")
                    && only.is(start + 1, "SET", "DEFAULT")
                    && only.size() == start + 4
                    && only.string(start + 3) instanceof String text
                    && session.getMode().getEnum() == Mode.ModeEnum.PostgreSQL) {
                int type = Catalog.table(session, table)
                        .getColumn(Catalog.stored(session, only.at(start)))
                        .getType()
                        .getValueType();
                return type == Value.ARRAY
                        ? Rewrite.of(only.range(0, start + 3), Spellings.array(text))
                        : Rewrite.of(only, type == Value.JSON ? "FORMAT JSON" : "");
            }
            return only.is(0, "ADD") ? Rewrite.of(only.range(0, start), column(only.part(start, only.size()))) : only;
        }
        boolean adds = actions.stream().allMatch(each -> each.is(0, "ADD"));
        boolean drops = actions.stream().allMatch(each -> each.is(0, "DROP") && each.size() == elementStart(each) + 1);
        if (!adds && !drops) {
            if (actions.stream()
                    .skip(1)
                    .anyMatch(each -> each.isIn(0, Set.of("ADD", "DROP", "ALTER")) && each.size() > 1)) {
                throw Refusals.of(
                        "This list of changes in one ALTER TABLE",
                        "write one statement for each; a list may only add, or only drop columns");
            }
            return Rewrite.joined(actions, ",");
        }
        List<TokenList> elements = new ArrayList<>();
        for (TokenList action : actions) {
            int start = elementStart(action);
            boolean isNeedless = action.is(start - 1, "EXISTS")
                    && Catalog.table(session, table).doesColumnExist(Catalog.stored(session, action.at(start))) == adds;
            if (!isNeedless) {
                elements.add(column(action.part(start, action.size())));
            }
        }
        return elements.isEmpty()
                ? actions(session, table, actions.subList(0, 1))
                : Rewrite.of(adds ? "ADD (" : "DROP (", Rewrite.joined(elements, ","), ")");
    }

    /** The index after words such as ADD COLUMN IF NOT EXISTS. */
    private static int elementStart(TokenList action) {
        int at = Math.min(action.size(), action.is(1, "COLUMN") ? 2 : 1);
        return at + (action.is(at, "IF", "EXISTS") ? 2 : action.is(at, "IF", "NOT", "EXISTS") ? 3 : 0);
    }

    /** Puts the default and NOT NULL before the other constraints. */
    private static TokenList column(TokenList in) {
        if (in.size() < 3
                || in.isIn(0, CONSTRAINTS)
                || !in.at(0).isName()
                || !in.at(1).isName()) {
            return in;
        }
        int typeEnd = SqlGrammar.typeEnd(in, 1);
        int firstConstraint = in.find(typeEnd, Set.of("CONSTRAINT", "PRIMARY", "UNIQUE", "CHECK", "REFERENCES"));
        List<SqlToken> early = new ArrayList<>();
        List<SqlToken> late = new ArrayList<>();
        for (int at = typeEnd, end; at < in.size(); at = end) {
            boolean isValue =
                    (in.is(at, "DEFAULT") && !in.is(at - 1, "SET") && !in.is(at + 1, "ON")) || in.is(at, "GENERATED");
            end = isValue
                    ? in.find(Math.min(in.size(), in.next(at + 1)), CLAUSES)
                    : in.is(at, "NOT", "NULL") ? at + 2 : in.next(at);
            List<SqlToken> clause = in.range(at, end);
            if (in.is(at, "DEFAULT") && end == at + 2 && in.string(at + 1) instanceof String text) {
                clause = in.is(typeEnd - 1, "ARRAY")
                        ? Rewrite.of("DEFAULT", Spellings.array(text)).copy()
                        // H2 would make a JSON string of the text. Only jsonb has become a type that the user has not
                        // written.
                        : in.is(1, "JSON") && in.at(1).start() < 0
                                ? Rewrite.of(clause, "FORMAT JSON").copy()
                                : clause;
            }
            (at < firstConstraint || isValue || in.is(at, "NOT", "NULL") ? early : late).addAll(clause);
        }
        return Rewrite.of(in.range(0, typeEnd), early, late);
    }
}
