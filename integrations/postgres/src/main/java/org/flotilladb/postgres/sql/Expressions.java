package org.flotilladb.postgres.sql;

import java.math.BigDecimal;
import java.sql.SQLException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.TokenList;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.engine.postgres.ScalarText;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;

/** Reads expressions with PostgreSQL's precedence, which H2 does not share. So the translation has all parentheses. */
final class Expressions {
    private static final int OR = 1;
    private static final int AND = 2;
    private static final int NOT = 3;
    private static final int IS = 4;
    private static final int COMPARISON = 5;
    private static final int PREDICATE = 6;
    private static final int OTHER = 7;
    private static final int SUM = 8;
    private static final int PRODUCT = 9;
    private static final int POWER = 10;
    private static final int ZONE = 11;
    private static final int SIGN = 12;

    private static final Set<String> PREDICATES = Set.of("BETWEEN", "IN", "LIKE", "ILIKE", "SIMILAR", "REGEXP");
    private static final Set<String> FIELDS = Set.of("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "TO");
    private static final WireType BOOL = WireType.of(PgType.BOOL);

    private final StatementInput to;

    Expressions(StatementInput to) {
        this.to = to;
    }

    Term read(Scope scope) throws SQLException {
        return read(scope, OR);
    }

    /** Stops before IN, AND and NOT NULL, which may belong to the surrounding syntax. */
    Term readOperand(Scope scope) throws SQLException {
        return read(scope, OTHER);
    }

    String condition(Scope scope) throws SQLException {
        return truth(read(scope));
    }

    /** The keyword and its condition if they come next, and else nothing. */
    String clause(String keyword, Scope scope) throws SQLException {
        return to.accept(keyword) ? " " + keyword + " " + condition(scope) : "";
    }

    private String truth(Term term) throws SQLException {
        return term.isOpen() ? to.casts.implicit(term, BOOL).sql() : to.casts.foreign(term);
    }

    private Term read(Scope scope, int lowest) throws SQLException {
        return to.nested(() -> {
            Term left = grouped(prefixed(scope), scope);
            for (int level = level(); level >= lowest; level = level()) {
                left = grouped(infix(left, level, scope), scope);
                to.counted(left.sql());
            }
            return left;
        });
    }

    /** H2 does not recognize an expression of GROUP BY within a larger one. All rows of a group have its value. */
    private static Term grouped(Term term, Scope scope) {
        return scope.groupKeys.contains(term.sql())
                ? Term.of("ANY_VALUE(" + term.sql() + ")", term.type()).named(term.name(), term.isNamed())
                : term;
    }

    /** That of the next token as an infix or postfix operator, or 0. */
    private int level() {
        String operator = operator();
        if (!operator.isEmpty()) {
            return switch (operator) {
                case "+", "-" -> SUM;
                case "*", "/", "%" -> PRODUCT;
                case "^" -> POWER;
                default -> Comparisons.OPERATORS.contains(operator) ? COMPARISON : OTHER;
            };
        }
        return switch (to.token().kind() == SqlToken.Kind.WORD ? to.token().upper() : "") {
            case "OR" -> OR;
            case "AND" -> AND;
            case "IS", "ISNULL", "NOTNULL" -> IS;
            case "AT" -> to.is("AT", "TIME", "ZONE") || to.is("AT", "LOCAL") ? ZONE : 0;
            case "COLLATE", "OVERLAPS" -> ZONE;
            default -> to.in.isIn(to.is("NOT") ? to.at + 1 : to.at, PREDICATES) ? PREDICATE : 0;
        };
    }

    /** The operator that comes next, or nothing. Symbols that touch form one, but a sign at its end may belong to the operand. */
    private String operator() {
        StringBuilder text = new StringBuilder();
        for (int i = to.at;
                i < to.at + 4
                        && isOperator(to.in.at(i))
                        && (i == to.at || to.in.at(i - 1).end() == to.in.at(i).start());
                i++) {
            text.append(to.in.at(i).text());
        }
        String all = text.toString();
        return all.length() < 2 || all.matches(".*[~!@#%^&|].*") ? all : all.replaceFirst("(?<=.)[+-]+$", "");
    }

    private static boolean isOperator(SqlToken token) {
        return token.kind() == SqlToken.Kind.SYMBOL
                && !token.text().isEmpty()
                && "+-*/<>=~!@#%^&|".indexOf(token.text().charAt(0)) >= 0;
    }

    private String takeOperator() {
        String operator = operator();
        for (int taken = 0; taken < operator.length(); to.at++) {
            taken += to.token().text().length();
        }
        return operator;
    }

    private Term infix(Term left, int level, Scope scope) throws SQLException {
        if (level == OR || level == AND) {
            String word = level == OR ? "OR" : "AND";
            StringJoiner all = new StringJoiner(" " + word + " ").add(truth(left));
            while (to.accept(word)) {
                all.add(truth(read(scope, level + 1)));
            }
            return Term.condition(all.toString());
        } else if (level == IS) {
            return test(left, scope);
        } else if (level == PREDICATE) {
            return to.accept("NOT")
                    ? Term.condition("NOT " + predicate(left, scope).sql())
                    : predicate(left, scope);
        } else if (to.accept("AT", "TIME", "ZONE")) {
            return to.calls.apply("timezone", List.of(read(scope, SIGN), left)).named("timezone", true);
        } else if (level == ZONE) {
            throw to.is("AT")
                    ? PgException.unsupported("AT LOCAL", "omit it, because each function uses the zone of the session")
                    : to.is("COLLATE")
                            ? PgException.unsupported("COLLATE", "sort by lower(...), or give the database a collation")
                            : PgException.unsupported("OVERLAPS", "compare the beginnings with the ends");
        }
        String operator = takeOperator();
        if (to.in.isIn(to.at, Set.of("ANY", "SOME", "ALL")) && to.in.is(to.at + 1, "(")) {
            if (level != COMPARISON) {
                throw PgException.unsupported(operator + " with ANY or ALL", "join the conditions with OR or AND");
            }
            String quantified = operator + (to.name().is("ALL") ? " ALL" : " ANY");
            return to.queries.isSubquery(to.at)
                    ? to.comparisons.withQuery(left, quantified, to.queries.subquery(scope))
                    : to.comparisons.withArray(left, quantified, to.enclosed(() -> read(scope)));
        }
        Term right = read(scope, level + 1);
        return level == COMPARISON ? to.comparisons.compare(left, operator, right) : operation(left, operator, right);
    }

    private Term operation(Term left, String operator, Term right) throws SQLException {
        if (!operator.startsWith("->")) {
            return to.calls.apply(operator, List.of(operator.contains("~") ? Comparisons.padded(left) : left, right));
        }
        // The engine makes one path of steps without parentheses between them, and its indexes have that path.
        String sql = left.sql();
        Term document = left.detail() instanceof Term.Step
                ? Term.of(sql.substring(1, sql.length() - 1), left.type())
                : Term.of(left.detail() instanceof Term.Stored ? sql : "(" + sql + ")", left.type());
        Term step = right.detail() instanceof Term.Constant constant && constant.value() instanceof Integer position
                ? Term.of(position.toString(), right.type())
                : right.isOpen() ? right : Term.of("(" + right.sql() + ")", right.type());
        Term result = to.calls.apply(operator, List.of(left.isOpen() ? left : document, step));
        return Term.of(result.sql(), result.type(), operator.equals("->") ? new Term.Step() : null);
    }

    private Term test(Term left, Scope scope) throws SQLException {
        boolean isShort = !to.accept("IS");
        String is = (isShort ? to.name().is("NOTNULL") : to.accept("NOT")) ? " IS NOT " : " IS ";
        if (isShort || to.accept("NULL")) {
            return Term.condition(Calls.raw(left) + is + "NULL");
        } else if (to.accept("DISTINCT", "FROM")) {
            List<String> keys = to.comparisons.keys(List.of(left, read(scope, COMPARISON)), true);
            return Term.condition(keys.getFirst() + is + "DISTINCT FROM " + keys.getLast());
        } else if (to.in.isIn(to.at, Set.of("TRUE", "FALSE", "UNKNOWN"))) {
            return Term.condition(truth(left) + is + to.name().text());
        } else if (to.accept("OF")) {
            return Term.condition(to.casts.foreign(left) + is + "OF " + to.copyTo(to.in.next(to.at)));
        }
        to.expect("JSON");
        String kind = to.copy("VALUE")
                + to.copy("ARRAY")
                + to.copy("OBJECT")
                + to.copy("SCALAR")
                + to.copy("WITH", "UNIQUE", "KEYS");
        return Term.condition(to.casts.closed(left).sql() + is + "JSON" + kind);
    }

    private Term predicate(Term left, Scope scope) throws SQLException {
        String word = NameRules.written(to.name());
        if (word.equals("in")) {
            return to.queries.isSubquery(to.at)
                    ? to.comparisons.withQuery(left, "IN", to.queries.subquery(scope))
                    : to.comparisons.in(left, to.enclosed(() -> to.list(() -> read(scope))));
        } else if (word.equals("between")) {
            boolean isSymmetric = !to.accept("ASYMMETRIC") && to.accept("SYMMETRIC");
            Term low = readOperand(scope);
            to.expect("AND");
            Term high = readOperand(scope);
            return Term.condition(between(left, low, high) + (isSymmetric ? " OR " + between(left, high, low) : ""));
        } else if (word.equals("similar") || to.is("ANY", "(") || to.is("ALL", "(")) {
            throw PgException.unsupported(
                    word.equals("similar") ? "SIMILAR TO" : "LIKE with ANY or ALL", "use a regular expression with ~");
        }
        Term pattern = readOperand(scope);
        if (word.equals("regexp")) {
            return Term.condition(to.casts.foreign(left) + " REGEXP "
                    + to.casts.closed(pattern).sql());
        }
        return to.comparisons.like(
                word, to.accept("ESCAPE") ? List.of(left, pattern, readOperand(scope)) : List.of(left, pattern));
    }

    private String between(Term value, Term low, Term high) throws SQLException {
        return to.comparisons.compare(value, ">=", low).sql() + " AND "
                + to.comparisons.compare(value, "<=", high).sql();
    }

    private Term prefixed(Scope scope) throws SQLException {
        if (to.accept("NOT")) {
            return Term.condition("NOT " + truth(read(scope, NOT)));
        }
        String operator = takeOperator();
        if (operator.isEmpty()) {
            return postfixed(primary(scope), scope);
        } else if (operator.equals("@")
                && to.isName()
                && !to.in.is(to.at + 1, "(")
                && !to.in.is(to.at + 1, ".")
                && scope.find(List.of(to.token()), to.rules) == null) {
            String variable = "@" + to.name().text();
            to.hasOwnCalls |= to.is(":", "=");
            return to.accept(":", "=")
                    ? Term.of("SET(" + variable + ", " + to.casts.foreign(read(scope)) + ")", null)
                    : postfixed(Term.of(variable, null), scope);
        }
        int start = to.at;
        Term operand = read(scope, operator.equals("-") || operator.equals("+") ? SIGN : SUM);
        // The sign belongs to the literal, whose type depends on it.
        return operator.equals("-") && to.at == start + 1 && to.in.at(start).kind() == SqlToken.Kind.NUMBER
                ? number("-" + to.in.at(start).text())
                : to.calls.apply(operator, List.of(operand));
    }

    private Term postfixed(Term primary, Scope scope) throws SQLException {
        for (Term term = primary; ; to.counted(term.sql())) {
            if (to.accept("::")) {
                term = to.casts.explicit(grouped(term, scope), TypeName.read(to));
            } else if (to.accept("[")) {
                Term index = to.casts.convert(read(scope), WireType.of(PgType.INT4), Meanings.Occasion.ASSIGNED, false);
                to.expect("]");
                Term element = term.type() != null && term.type().isArray()
                        ? to.calls.apply("element", List.of(term, index))
                        : term.isForeign() ? Term.of(term.sql() + "[" + index.sql() + "]", null) : null;
                if (element == null) {
                    throw PgException.unsupported("a subscript of " + term.typeName(), "use -> for JSON");
                }
                term = element.named(term.name(), term.isNamed());
            } else if (to.accept("FORMAT", "JSON")) {
                term = to.casts.convert(term, WireType.of(PgType.JSON), Meanings.Occasion.EXPLICIT, false);
            } else if (to.is(".") && to.in.at(to.at + 1).isName() && term.isForeign()) {
                term = Term.of("(" + to.casts.foreign(term) + ")" + to.copyTo(to.at + 2), null);
            } else {
                return term;
            }
        }
    }

    private Term primary(Scope scope) throws SQLException {
        SqlToken token = to.token();
        if (token.kind() == SqlToken.Kind.NUMBER) {
            // The tokens split 0x1F.
            return number(to.copyTo(to.at
                    + (to.in.at(to.at + 1).kind() == SqlToken.Kind.WORD
                                    && token.end() == to.in.at(to.at + 1).start()
                            ? 2
                            : 1)));
        } else if (token.kind() == SqlToken.Kind.STRING) {
            return string();
        } else if (token.kind() == SqlToken.Kind.PARAMETER) {
            return to.parameters.of(to.in.at(to.at++));
        } else if (to.queries.isSubquery(to.at)) {
            Query query = to.queries.subquery(scope);
            Term column = query.columns().getFirst();
            Term value = query.columns().size() == 1
                    ? column.at("(" + query.sql(to) + ")")
                    : Term.of("(" + query.sql(to) + ")", null);
            return Term.of(value.sql(), value.type()).named(column.name(), true);
        } else if (to.is("(") || to.is("ROW", "(")) {
            boolean isRow = to.accept("ROW");
            List<Term> fields = to.enclosed(() -> to.list(() -> read(scope)));
            return fields.size() == 1 && !isRow ? fields.getFirst() : Term.of("", null, new Term.Row(fields));
        }
        return word(scope);
    }

    private Term word(Scope scope) throws SQLException {
        if (to.accept("NULL")) {
            return Term.of("NULL", null, new Term.Literal(null));
        } else if (to.is("TRUE") || to.is("FALSE")) {
            return Casts.constant(to.name().is("TRUE"), BOOL);
        } else if (to.accept("CASE")) {
            return choice(scope);
        } else if (to.accept("CAST", "(")) {
            Term operand = read(scope);
            to.expect("AS");
            Term cast = to.casts.explicit(operand, TypeName.read(to));
            to.expect(")");
            return cast;
        } else if (to.is("EXISTS", "(") || to.is("UNIQUE", "(")) {
            return Term.condition(
                            to.name().text() + " (" + to.queries.subquery(scope).sql(to) + ")")
                    .named("exists", true);
        } else if (to.accept("ARRAY")) {
            return array(scope).named("array", true);
        } else if (to.is("NEXT", "VALUE", "FOR") || to.is("CURRENT", "VALUE", "FOR")) {
            return Term.of("(" + to.copyTo(to.in.nameEnd(to.at + 3)) + ")", WireType.of(PgType.INT8))
                    .named("nextval", true);
        } else if (to.token().kind() == SqlToken.Kind.WORD
                && to.token().text().length() == 1
                && to.token().end() == to.in.at(to.at + 1).start()
                && (to.in.at(to.at + 1).kind() == SqlToken.Kind.STRING
                        || (to.is("U", "&") && to.in.at(to.at + 2).kind() == SqlToken.Kind.STRING))) {
            if (to.accept("X")) {
                String digits = string().sql();
                return Term.of("X" + digits, null, new Term.Literal("\\x" + digits.substring(1, digits.length() - 1)));
            } else if (to.accept("N")) {
                return to.casts.implicit(string(), WireType.of(PgType.BPCHAR));
            } else if (!to.is("U", "&")) {
                throw PgException.unsupported(
                        "a string with the prefix " + to.token().text(), "write a plain string, or '\\x00ff'::bytea");
            }
            return Term.of(to.copyTo(to.at + 3), WireType.TEXT);
        } else if (to.token().isName() && TypeName.beginsLiteral(to)) {
            return typedLiteral();
        }
        return named(scope);
    }

    private Term typedLiteral() throws SQLException {
        TypeName type = TypeName.read(to);
        Term text = string();
        if (!WireType.of(PgType.INTERVAL).equals(type.type()) || !to.in.isIn(to.at, FIELDS)) {
            // Only a cast limits char to one character.
            return to.casts.explicit(
                    text,
                    type.written().matches("(?i)char(acter)?")
                            ? new TypeName(type.type(), List.of(), "", "bpchar")
                            : type);
        }
        String fields = NameRules.written(to.name());
        to.at = to.is("(") && !fields.equals("second") ? to.in.next(to.at) : to.at;
        return to.casts
                .interval(text, fields + (to.accept("TO") ? " to " + NameRules.written(to.name()) : ""))
                .named("interval", false);
    }

    private Term named(Scope scope) throws SQLException {
        int start = to.at;
        boolean isCall = to.in.is(to.in.nameEnd(start), "(");
        if (!to.isName() && !(isCall && to.in.isIn(start, Set.of("LEFT", "RIGHT", "VALUES", "SET")))) {
            throw to.syntaxError();
        }
        List<SqlToken> path = to.path();
        Term term = isCall ? to.calls.read(path, scope) : to.calls.withoutArguments(path);
        term = term != null ? term : scope.find(path, to.rules);
        if (term == null && path.size() == 1) {
            term = scope.outputs.stream()
                    .filter(output -> output.name().equals(NameRules.written(path.getFirst())))
                    .findFirst()
                    .orElse(null);
        }
        if (term == null || (term.isForeign() && !isCall)) {
            // In the mode PostgreSQL, H2 takes ctid for the first column.
            if ((term == null || term.detail() == null)
                    && NameRules.written(path.getLast()).equals("ctid")) {
                throw PgException.unsupported("ctid", "use the primary key, or _ROWID_");
            }
            return (term != null ? term : Term.of(TokenList.text(to.in.range(start, to.at)), null))
                    .named(NameRules.written(path.getLast()), true);
        }
        return isCall || path.getLast().kind() == SqlToken.Kind.WORD
                ? term
                : term.named(path.getLast().unquoted(), true);
    }

    /** Strings on separate lines are one. */
    private Term string() {
        StringBuilder text = new StringBuilder();
        for (; to.token().kind() == SqlToken.Kind.STRING; to.at++) {
            String written = to.token().text();
            text.append(
                    written.startsWith("$$")
                            ? written.substring(2, written.length() - 2)
                            : to.token().unquoted());
        }
        return Term.string(text.toString());
    }

    private Term number(String written) throws SQLException {
        String text = written.replace("_", "");
        if (text.matches("(?i)0x\\p{XDigit}{1,15}")) {
            text = Long.decode(text).toString();
        } else if (text.matches("(?i)-?\\d{1,18}l")) {
            return Casts.constant(Long.valueOf(text.substring(0, text.length() - 1)), WireType.of(PgType.INT8));
        }
        BigDecimal value = (BigDecimal) ScalarText.parse(PgType.NUMERIC, text, ZoneOffset.UTC);
        int bits = text.chars().allMatch(each -> each == '-' || Character.isDigit(each))
                ? value.toBigInteger().bitLength()
                : Long.SIZE;
        return bits < Integer.SIZE
                ? Casts.constant(value.intValue(), WireType.of(PgType.INT4))
                : bits < Long.SIZE
                        ? Casts.constant(value.longValue(), WireType.of(PgType.INT8))
                        : Casts.constant(value, WireType.of(PgType.NUMERIC));
    }

    private Term choice(Scope scope) throws SQLException {
        Term subject = to.is("WHEN") ? null : to.casts.closed(read(scope));
        List<Term> tests = new ArrayList<>();
        List<Term> results = new ArrayList<>();
        while (to.accept("WHEN")) {
            tests.add(read(scope));
            to.expect("THEN");
            results.add(read(scope));
        }
        // PostgreSQL begins with ELSE when it chooses the type.
        results.addFirst(to.accept("ELSE") ? read(scope) : Term.of("NULL", null, new Term.Literal(null)));
        to.expect("END");
        results = to.casts.unified(results);
        List<String> keys = new ArrayList<>(List.of(""));
        if (subject != null) {
            tests.addFirst(subject);
            keys = to.comparisons.keys(tests, true);
        }
        for (Term test : subject == null ? tests : List.<Term>of()) {
            keys.add(truth(test));
        }
        StringBuilder sql = new StringBuilder("CASE ").append(keys.getFirst());
        for (int i = 1; i < results.size(); i++) {
            sql.append(" WHEN ")
                    .append(keys.get(i))
                    .append(" THEN ")
                    .append(results.get(i).sql());
        }
        Term otherwise = results.getFirst();
        return Term.of(sql + " ELSE " + otherwise.sql() + " END", otherwise.type())
                .named(otherwise.isNamed() ? otherwise.name() : "case", otherwise.isNamed());
    }

    private Term array(Scope scope) throws SQLException {
        if (to.is("(")) {
            Query query = to.queries.subquery(scope);
            Term element = to.casts.closed(query.columns().getFirst());
            return Term.of(
                    "ARRAY(" + query.converted(to, (_, column) -> Calls.element(to.casts.closed(column))) + ")",
                    Calls.arrayOf(element.type()));
        }
        to.expect("[");
        List<Term> elements = to.is("]") ? new ArrayList<>() : to.list(() -> read(scope));
        to.expect("]");
        // A cast of the array gives its type to the elements.
        int end = to.at;
        WireType cast = to.accept("::") ? TypeName.read(to).type() : null;
        to.at = end;
        for (int i = 0; cast != null && i < elements.size(); i++) {
            elements.set(i, to.casts.convert(elements.get(i), cast.scalar(), Meanings.Occasion.EXPLICIT, false));
        }
        elements = to.casts.unified(elements);
        WireType type = Calls.arrayOf(
                elements.isEmpty()
                        ? cast == null ? null : cast.scalar()
                        : elements.getFirst().type());
        String sql = elements.stream().map(Calls::element).collect(Collectors.joining(", ", "ARRAY[", "]"));
        return Term.of(type != null && elements.isEmpty() ? Casts.typed(sql, type) : sql, type);
    }
}
