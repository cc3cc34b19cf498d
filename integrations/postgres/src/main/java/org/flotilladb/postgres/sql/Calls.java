package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Calls of functions and operators. Those in {@link Meanings} are translated, and all others are Flotilla's own. */
final class Calls {
    /** What an aggregate has before its arguments, after them, and after its parentheses. */
    record Clauses(String distinct, String order, String window) {
        static final Clauses NONE = new Clauses("", "", "");
    }

    private static final Pattern PLACEHOLDER = Pattern.compile("\\$[0-9*ntz]|@[a-z]+(?=\\()|[{}]");

    /** The keywords without parentheses that are functions. */
    private static final Set<String> CLOCKS =
            Set.of("current_date", "current_time", "current_timestamp", "localtime", "localtimestamp");

    private static final Map<String, String> SETTINGS = Map.of(
            "version", "version",
            "current_schema", "current_schema",
            "current_database", "current_database",
            "current_catalog", "current_database",
            "current_user", "current_user",
            "current_role", "current_user",
            "session_user", "current_user",
            "user", "current_user");

    /** Their first argument is a word, whatever columns there are. */
    private static final Set<String> WITH_UNIT = Set.of("dateadd", "datediff", "timestampadd", "timestampdiff");

    /** PostgreSQL has these too, and writes only texts, numbers, booleans and JSON into a document as H2 does. */
    private static final Set<String> JSON_MAKERS =
            Set.of("json_object", "json_array", "json_objectagg", "json_arrayagg");

    /** The fields of times that only H2 has. */
    private static final Pattern OWN_FIELD = Pattern.compile("(?i)(iso_|day_?of|week_|nano)\\w+");

    private static final Set<String> VOLATILE = Set.of("random", "gen_random_uuid", "uuid_generate_v4", "nextval");

    private final StatementInput to;
    private final Windows windows;

    Calls(StatementInput to) {
        this.to = to;
        windows = new Windows(to);
    }

    /** Returns null if the name is no keyword such as CURRENT_DATE. */
    @Nullable
    Term withoutArguments(List<SqlToken> path) throws SQLException {
        String name = path.size() == 1 && path.getFirst().kind() == SqlToken.Kind.WORD
                ? NameRules.written(path.getFirst())
                : "";
        if (CLOCKS.contains(name) || name.equals("system_user")) {
            return apply(name, List.of()).named(name, true);
        }
        return SETTINGS.containsKey(name) && !name.equals("version") && !name.equals("current_database")
                ? setting(name)
                : null;
    }

    private Term setting(String function) throws SQLException {
        String name = Objects.requireNonNull(SETTINGS.get(function));
        String sql = to.isStored && name.equals("current_user")
                ? "CASE WHEN CURRENT_USER = UPPER(CURRENT_USER) THEN LOWER(CURRENT_USER) ELSE CURRENT_USER END"
                : Term.quoted(to.setting(name));
        return Term.of(sql, WireType.TEXT).named(function, true);
    }

    /** Reads the parentheses after the name, and the clauses after them. */
    Term read(List<SqlToken> path, Scope scope) throws SQLException {
        boolean isOfPostgres = path.size() == 1
                || (path.size() == 2 && NameRules.written(path.getFirst()).equals("pg_catalog"));
        String name = NameRules.written(path.getLast());
        String written = isOfPostgres
                ? path.getLast().text()
                : path.stream().map(SqlToken::text).collect(Collectors.joining("."));
        Term special = isOfPostgres ? special(name, scope) : null;
        if (special != null) {
            return special.isNamed() ? special : special.named(name, true);
        }
        // H2 ignores the case of its functions, also in quotes.
        String known = NameRules.lower(name);
        to.volatileCalls += VOLATILE.contains(known) ? 1 : 0;
        boolean isKnown = isOfPostgres
                && Meanings.has(known)
                && !to.surroundings.ownFunctions().contains(known)
                && !(known.equals("decode")
                        && to.in.split(to.at + 1, to.in.next(to.at) - 1, ",").size() > 2);
        return (isKnown ? known(known, scope) : foreign(written, known, scope)).named(name, true);
    }

    /** Returns null unless the function has a syntax of its own. */
    private @Nullable Term special(String name, Scope scope) throws SQLException {
        if (SETTINGS.containsKey(name) && to.accept("(", ")")) {
            return setting(name);
        } else if (name.equals("current_setting")
                && to.in.is(to.at + 2, ")")
                && to.in.string(to.at + 1) instanceof String setting) {
            to.at += 3;
            return Term.of(Term.quoted(to.setting(setting)), WireType.TEXT);
        } else if (name.equals("nextval")
                && to.in.is(to.at + 2, "::", "regclass", ")")
                && to.in.string(to.at + 1) instanceof String sequence) {
            to.at += 5;
            to.volatileCalls++;
            return apply(name, List.of(Term.string(sequence)));
        } else if (CLOCKS.contains(name) && to.in.at(to.at + 1).text().matches("[0-6]")) {
            return Term.of(
                    name + to.copyTo(to.in.next(to.at)), apply(name, List.of()).type());
        }
        Term term = switch (name) {
            case "extract", "date_trunc" ->
                to.in.at(to.at + 1).kind() == SqlToken.Kind.WORD || name.equals("extract")
                        ? withField(name, scope)
                        : null;
            case "position" ->
                to.enclosed(() -> {
                    Term part = to.expressions.readOperand(scope);
                    to.expect("IN");
                    return apply(name, List.of(to.expressions.read(scope), part));
                });
            case "substring" -> to.enclosed(() -> substring(scope));
            case "trim" -> to.enclosed(() -> trim(scope));
            case "nullif" ->
                to.enclosed(() -> {
                    Term value = to.expressions.read(scope);
                    to.expect(",");
                    return to.comparisons.nullIf(value, to.expressions.read(scope));
                });
            default -> null;
        };
        return term == null || name.equals("trim") ? term : term.named(name, true);
    }

    private @Nullable Term withField(String name, Scope scope) throws SQLException {
        SqlToken field = to.in.at(to.at + 1);
        boolean isExtract = name.equals("extract");
        if (!isExtract && (!to.in.is(to.at + 2, ",") || scope.find(List.of(field), to.rules) != null)) {
            return null;
        }
        to.at += 2;
        to.expect(isExtract ? "FROM" : ",");
        Term value = to.expressions.read(scope);
        to.expect(")");
        if (OWN_FIELD.matcher(field.unquoted()).matches()) {
            return Term.of(
                    name + "(" + field.unquoted() + (isExtract ? " FROM " : ", ") + to.casts.foreign(value) + ")",
                    isExtract ? WireType.of(PgType.INT4) : value.type());
        }
        return apply(name, List.of(Term.string(NameRules.lower(field.unquoted())), value));
    }

    private Term substring(Scope scope) throws SQLException {
        List<Term> arguments = to.list(() -> to.expressions.read(scope));
        if (to.accept("FROM")) {
            arguments.add(to.expressions.read(scope));
        }
        if (to.accept("FOR")) {
            if (arguments.size() == 1) {
                arguments.add(Casts.constant(1, WireType.of(PgType.INT4)));
            }
            arguments.add(to.expressions.read(scope));
        }
        return apply("substring", arguments);
    }

    private Term trim(Scope scope) throws SQLException {
        String name = to.accept("LEADING") ? "ltrim" : to.accept("TRAILING") ? "rtrim" : "btrim";
        to.accept("BOTH");
        to.accept("FROM");
        List<Term> arguments = to.list(() -> to.expressions.read(scope));
        if (to.accept("FROM")) {
            arguments.addFirst(to.expressions.read(scope));
        }
        return apply(name, arguments).named(name, true);
    }

    private Term known(String name, Scope scope) throws SQLException {
        boolean isAggregate = Meanings.isAggregate(name) && !windows.follows(to.in.next(to.at));
        Set<String> groupKeys = scope.groupKeys;
        scope.groupKeys = isAggregate ? Set.of() : groupKeys;
        int innerUses = scope.innerUses;
        int outerUses = scope.outerUses;
        to.expect("(");
        String distinct = to.accept("ALL") ? "" : to.copy("DISTINCT");
        List<Term> arguments = to.is(")")
                ? new ArrayList<>()
                : to.list(() -> to.accept("*") ? Term.of("*", null) : to.expressions.read(scope));
        String order = windows.order(scope);
        to.expect(")");
        for (Term argument : distinct.isEmpty() ? List.<Term>of() : arguments) {
            Casts.groupable(argument);
        }
        String within = "";
        if (to.accept("WITHIN", "GROUP", "(", "ORDER", "BY")) {
            Term key = to.casts.closed(to.expressions.read(scope));
            arguments.add(name.equals("mode") ? Casts.groupable(key) : key);
            within = " WITHIN GROUP (ORDER BY " + key.sql() + windows.direction() + ")";
            to.expect(")");
        }
        String rest = windows.after(scope);
        scope.groupKeys = groupKeys;
        if (isAggregate && scope.innerUses == innerUses && scope.outerUses > outerUses) {
            throw PgException.unsupported(
                    "an aggregate of the outer query in a subquery", "compute it in a subquery after FROM");
        }
        return apply(name, arguments, new Clauses(distinct.isEmpty() ? "" : "DISTINCT ", order, within + rest));
    }

    Term apply(String name, List<Term> arguments) throws SQLException {
        return apply(name, arguments, Clauses.NONE);
    }

    private Term apply(String name, List<Term> arguments, Clauses clauses) throws SQLException {
        List<String> texts = new ArrayList<>();
        if (name.equals("array_agg")
                && arguments.size() == 1
                && arguments.getFirst().isForeign()) {
            // A client knows such a value, that of an ENUM for example, as a text.
            return apply(
                    name,
                    List.of(to.casts.convert(arguments.getFirst(), WireType.TEXT, Meanings.Occasion.EXPLICIT, false)),
                    clauses);
        } else if (name.matches("greatest|least") && arguments.stream().anyMatch(each -> each.has(PgType.BPCHAR))) {
            throw PgException.unsupported(name + " of the type character", "cast the arguments to text");
        } else if (!name.equals("count") && arguments.stream().anyMatch(Term::isForeign)) {
            for (Term argument : arguments) {
                texts.add(argument.isOpen() ? argument.sql() : to.casts.foreign(argument));
            }
            String template =
                    Character.isLetter(name.charAt(0)) ? "$0{$1$*}" : texts.size() == 1 ? "($0 $1)" : "($1 $0 $2)";
            return Term.of(expand(template, name, texts, WireType.TEXT, clauses), null);
        }
        Meanings.Meaning meaning = Meanings.choose(name, arguments);
        if (!clauses.equals(Clauses.NONE) && !meaning.text().contains("{")) {
            throw new PgException("42809", name + " is no aggregate or window function");
        }
        WireType common = commonType(meaning, arguments);
        for (int i = 0; i < arguments.size(); i++) {
            Term argument = arguments.get(i);
            texts.add(
                    switch (meaning.argument(i)) {
                        case "raw" -> raw(to.casts.closed(argument));
                        case "shown" -> to.casts.shown(argument);
                        case "any" ->
                            to.casts
                                    .convert(argument, WireType.TEXT, Meanings.Occasion.EXPLICIT, false)
                                    .sql();
                        default ->
                            to.casts
                                    .implicit(argument, type(meaning.argument(i), common))
                                    .sql();
                    });
        }
        WireType result = type(Objects.requireNonNull(meaning.result()), common);
        return Term.of(expand(meaning.text(), name, texts, result, clauses), result);
    }

    private static WireType type(String name, WireType common) throws PgException {
        return name.equals("T")
                ? common
                : name.equals("T[]") ? Objects.requireNonNull(arrayOf(common)) : Meanings.type(name);
    }

    static @Nullable WireType arrayOf(@Nullable WireType element) throws PgException {
        if (element != null && (element.isArray() || element.element() == PgType.INTERVAL)) {
            throw PgException.unsupported("an array of " + element.sqlName(-1), "cast the elements to text");
        }
        return element == null ? null : new WireType(element.element(), true);
    }

    /** H2 gives all numbers of an array the largest scale that their type allows. */
    static String element(Term term) {
        return term.has(PgType.NUMERIC) ? "CAST(" + term.sql() + " AS DECFLOAT)" : term.sql();
    }

    /** What T stands for. */
    private WireType commonType(Meanings.Meaning meaning, List<Term> arguments) throws SQLException {
        List<Term> terms = new ArrayList<>();
        for (int i = 0; i < arguments.size(); i++) {
            Term argument = arguments.get(i);
            if (meaning.argument(i).startsWith("T")) {
                terms.add(
                        meaning.argument(i).equals("T[]") && argument.type() != null
                                ? Term.of("", argument.type().scalar())
                                : argument);
            }
        }
        WireType common = Casts.commonType(terms);
        return common != null
                ? common
                : Objects.requireNonNull(to.casts.unified(terms).getFirst().type());
    }

    /** For a place that takes any value, and looks only at whether it is NULL or the same. */
    static String raw(Term term) {
        return term.detail() instanceof Term.Row row
                ? row.fields().stream().map(Calls::raw).collect(Collectors.joining(", ", "ROW(", ")"))
                : term.selected();
    }

    String expand(String template, String name, List<String> arguments, WireType result, Clauses clauses)
            throws PgException {
        StringBuilder sql = new StringBuilder();
        Matcher part = PLACEHOLDER.matcher(template);
        int highest = 0;
        int copied = 0;
        for (; part.find(); copied = part.end()) {
            String text = part.group();
            int number = Math.max(0, "123456789".indexOf(text.charAt(text.length() - 1)) + 1);
            highest = Math.max(highest, number);
            sql.append(template, copied, part.start())
                    .append(
                            switch (text) {
                                case "$0" -> name;
                                case "$*" ->
                                    arguments.stream()
                                            .skip(highest)
                                            .map(each -> ", " + each)
                                            .collect(Collectors.joining());
                                case "$t" -> result.castName();
                                case "$n" -> Casts.typed("NULL", result);
                                case "$z" -> to.zone();
                                case "{" -> "(" + clauses.distinct();
                                case "}" -> clauses.order() + ")" + clauses.window();
                                default ->
                                    number > 0
                                            ? arguments.get(number - 1)
                                            : "FLOTILLA.PG_" + text.substring(1).toUpperCase(Locale.ROOT);
                            });
        }
        return to.counted(sql.append(template, copied, template.length()).toString());
    }

    /** A function of Flotilla. Its arguments may have keywords between them. */
    private Term foreign(String written, String name, Scope scope) throws SQLException {
        Set<String> groupKeys = scope.groupKeys;
        scope.groupKeys = Set.of();
        Call call = arguments(name, scope);
        String within =
                to.accept("WITHIN", "GROUP") ? " WITHIN GROUP (" + to.enclosed(() -> windows.order(scope)) + ")" : "";
        String rest = windows.after(scope);
        scope.groupKeys = groupKeys;
        return probed(
                written + call.sql() + within + rest,
                written + call.probe() + (rest.contains(" OVER ") ? " OVER ()" : ""));
    }

    /** @param probe the same without columns and parameters of the statement, so that the database can tell its type */
    record Call(String sql, String probe) {}

    Call arguments(String name, Scope scope) throws SQLException {
        to.hasOwnCalls = true;
        StringJoiner sql = new StringJoiner(" ", "(", ")");
        StringJoiner probe = new StringJoiner(" ", "(", ")");
        to.expect("(");
        boolean expectsValue = !WITH_UNIT.contains(name);
        while (!to.isAtEnd()) {
            if (to.is("ORDER", "BY")) {
                sql.add(windows.order(scope));
            } else if (to.accept("RETURNING")) {
                String type = "RETURNING " + TypeName.read(to).ofColumn();
                sql.add(type);
                probe.add(type);
            } else if (expectsValue && !to.is("DISTINCT") && !to.is("ALL") && !to.is("*") && !isConnector()) {
                Term term = to.queries.begins(to.at)
                        ? Term.of(to.queries.read(scope).sql(to), null)
                        : to.expressions.read(scope);
                checkJsonMember(name, term);
                String text = term.detail() instanceof Term.Row && !JSON_MAKERS.contains(name)
                        ? raw(term)
                        : to.casts.foreign(term);
                sql.add(text);
                probe.add(probe(term, text));
                expectsValue = false;
            } else {
                expectsValue = to.in.isIn(
                        to.at, Set.of(",", ":", "=", "KEY", "VALUE", "FROM", "DISTINCT", "ALL", "SEPARATOR"));
                String text = to.copyTo(to.in.next(to.at));
                sql.add(text);
                probe.add(text);
            }
        }
        to.expect(")");
        return new Call(sql.toString(), probe.toString());
    }

    private boolean isConnector() {
        SqlToken next = to.in.at(to.at + 1);
        return to.is("NULL", "ON") || to.is("ABSENT", "ON") || (to.is("KEY") && next.kind() != SqlToken.Kind.SYMBOL);
    }

    private static void checkJsonMember(String function, Term term) throws PgException {
        WireType type = term.type();
        boolean differs = type != null
                && !Set.of(
                                PgType.BOOL,
                                PgType.INT2,
                                PgType.INT4,
                                PgType.INT8,
                                PgType.NUMERIC,
                                PgType.TEXT,
                                PgType.VARCHAR,
                                PgType.UUID,
                                PgType.DATE,
                                PgType.JSON)
                        .contains(type.element());
        if (differs && JSON_MAKERS.contains(function)) {
            throw PgException.unsupported(term.typeName() + " in " + function, "cast it to text or numeric");
        }
    }

    private static String probe(Term term, String sql) {
        if (term.detail() instanceof Term.Literal
                || term.detail() instanceof Term.Constant
                || term.detail() instanceof Term.Row
                || (term.isForeign() && term.detail() == null)) {
            return sql;
        }
        return "CAST(? AS "
                + Objects.requireNonNullElse(term.type(), WireType.TEXT).castName() + ")";
    }

    /** Asks the database for the type of its own expression. If it cannot tell, the statement itself has the better error. */
    Term probed(String sql, String probe) throws SQLException {
        try {
            KnownColumn column =
                    to.surroundings.tables().describe("SELECT (" + probe + ")").getFirst();
            Term term = Term.column(sql, column);
            return Term.of(term.sql(), term.type());
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).matches("(08|40|53|57).*")) {
                throw e;
            }
            return Term.of(sql, null);
        }
    }
}
