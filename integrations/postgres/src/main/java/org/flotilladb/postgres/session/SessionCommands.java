package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.sql.TableShapes;
import org.flotilladb.postgres.sql.TypedSql;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** Parses the statements that the port answers itself: those for transactions, settings and prepared statements. */
final class SessionCommands {
    private static final int MAX_NAME_CHARS = 256;
    private static final String PREPARED = "use the prepared statements of your driver";
    private static final String CURSOR =
            "send the query itself, whose result is streamed: with stream() in psycopg, pg-cursor in Node, or a fetch size in pgjdbc";
    private static final String CHANGES = "poll a table, or use a listener in Java";
    private static final Map<String, String> ALTERNATIVES = Map.of(
            "COPY", "use INSERT, psql --csv, or ./flotilla import and export",
            "DECLARE", CURSOR,
            "FETCH", CURSOR,
            "LISTEN", CHANGES,
            "NOTIFY", CHANGES,
            "PREPARE", PREPARED,
            "EXECUTE", PREPARED,
            "DO", "send the statements one by one",
            "VACUUM", "Flotilla removes old versions by itself",
            "LOCK", "lock rows with SELECT ... FOR UPDATE");

    private final TransactionBlock transaction;
    private final PgSettings settings;
    private final SessionObjects objects;
    private final MessageOutput out;
    private final TableShapes tables;

    private interface Action {
        StatementPlan.Outcome run() throws SQLException, IOException;
    }

    private record Command(@Nullable List<ResultColumn> columns, boolean endsFailure, Action action)
            implements StatementPlan {
        @Override
        public @Nullable TypedSql sql() {
            return null;
        }

        @Override
        public Outcome run(List<@Nullable Object> parameters, boolean isAlone) throws SQLException, IOException {
            return action.run();
        }
    }

    /** Null where the statement names none. */
    private record Modes(
            @Nullable String isolation, @Nullable Boolean readOnly) {}

    SessionCommands(
            TransactionBlock transaction,
            PgSettings settings,
            SessionObjects objects,
            MessageOutput out,
            TableShapes tables) {
        this.tables = tables;
        this.transaction = transaction;
        this.settings = settings;
        this.objects = objects;
        this.out = out;
    }

    static StatementPlan empty() {
        return new Command(null, true, () -> done(""));
    }

    /** Returns null if the statement is for the database. */
    @Nullable
    StatementPlan parse(TokenList in) throws PgException {
        String verb = in.at(0).upper();
        String alternative = ALTERNATIVES.get(verb);
        if (alternative != null) {
            throw PgException.unsupported(verb, alternative);
        }
        int rest = in.is(1, "TRANSACTION") || in.is(1, "WORK") ? 2 : 1;
        return switch (verb) {
            case "BEGIN", "START" -> begin(modes(in, rest), verb.equals("BEGIN") ? verb : "START TRANSACTION");
            case "COMMIT", "END" -> end(in, rest, true);
            case "ROLLBACK", "ABORT" ->
                in.is(rest, "TO") ? rollBackTo(lastName(in, rest + 1, "SAVEPOINT")) : end(in, rest, false);
            case "SAVEPOINT" -> withName(lastName(in, 1, "SAVEPOINT"), verb, transaction::savepoint);
            case "RELEASE" -> withName(lastName(in, 1, "SAVEPOINT"), verb, transaction::release);
            case "DEALLOCATE" ->
                in.is(in.size() - 1, "ALL")
                        ? withName("", "DEALLOCATE ALL", name -> objects.closeStatements())
                        : withName(lastName(in, 1, "PREPARE"), verb, objects::deallocate);
            case "DISCARD" ->
                withName(lastName(in, 1, "ALL"), "DISCARD " + in.at(1).upper(), this::discard);
            case "RESET" -> withName(settingName(in), verb, this::reset);
            case "SET" -> set(in);
            case "SHOW" -> show(in);
            case "SELECT" -> calls(in);
            case "CLOSE" -> {
                if (in.size() != 2 || !in.is(1, "ALL")) {
                    throw PgException.unsupported(verb, CURSOR);
                }
                yield withName("", "CLOSE CURSOR ALL", _ -> objects.closePortals());
            }
            // No session can listen.
            case "UNLISTEN" -> withName(in.size() == 2 && in.is(1, "*") ? "" : lastName(in, 1, "*"), verb, _ -> {});
            default -> null;
        };
    }

    private static StatementPlan.Outcome done(String tag) {
        return rows -> tag;
    }

    private interface NameAction {
        void run(String name) throws SQLException;
    }

    private static StatementPlan withName(String name, String tag, NameAction action) {
        return new Command(null, false, () -> {
            action.run(name);
            return done(tag);
        });
    }

    private StatementPlan begin(Modes modes, String tag) {
        return new Command(null, false, () -> {
            if (!transaction.begin()) {
                out.warning("25001", "there is already a transaction in progress");
            }
            transaction.setModes(modes.isolation(), modes.readOnly());
            return done(tag);
        });
    }

    private StatementPlan end(TokenList in, int rest, boolean commits) throws PgException {
        if (rest < in.size()) {
            throw syntaxError(in, rest);
        }
        return new Command(null, true, () -> {
            if (transaction.status() == 'I') {
                out.warning("25P01", "there is no transaction in progress");
            }
            return done(transaction.finish(commits) ? "COMMIT" : "ROLLBACK");
        });
    }

    private StatementPlan rollBackTo(String name) {
        return new Command(null, true, () -> {
            transaction.rollBackTo(name);
            return done("ROLLBACK");
        });
    }

    private void discard(String what) throws SQLException {
        if (!Set.of("all", "temp", "temporary").contains(what)) {
            throw PgException.unsupported("DISCARD " + what, "use DISCARD ALL");
        } else if (transaction.status() != 'I' || transaction.hasBegun()) {
            throw new PgException("25001", "DISCARD cannot run in a transaction: end that first");
        }
        tables.dropTemporaryTables();
        if (what.equals("all")) {
            objects.closeStatements();
            reset(what);
        }
    }

    private void reset(String name) throws SQLException {
        for (String each : name.equals("all") ? settings.names() : Set.of(name)) {
            settings.set(each, null, false);
        }
    }

    private static Modes modes(TokenList in, int start) throws PgException {
        String isolation = null;
        Boolean readOnly = null;
        for (int at = start; at < in.size(); ) {
            if (in.is(at, "ISOLATION", "LEVEL")) {
                int end = Math.min(in.size(), at + (in.is(at + 2, "SERIALIZABLE") ? 3 : 4));
                isolation = NameRules.lower(TokenList.text(in.range(at + 2, end)));
                if (!PgSettings.LEVELS.containsKey(isolation)) {
                    throw syntaxError(in, at + 2);
                }
                at = end;
            } else if (in.is(at, "READ", "ONLY") || in.is(at, "READ", "WRITE")) {
                readOnly = in.is(at + 1, "ONLY");
                at += 2;
            } else if (in.is(at, ",") || in.is(at, "DEFERRABLE") || in.is(at, "NOT", "DEFERRABLE")) {
                at++;
            } else {
                throw syntaxError(in, at);
            }
        }
        return new Modes(isolation, readOnly);
    }

    private @Nullable StatementPlan set(TokenList in) throws PgException {
        if (in.is(1, "SESSION", "CHARACTERISTICS", "AS", "TRANSACTION")) {
            Modes modes = modes(in, 5);
            return withName("", "SET", name -> {
                if (modes.isolation() != null) {
                    settings.set(PgSettings.ISOLATION, modes.isolation(), false);
                }
                if (modes.readOnly() != null) {
                    settings.set(PgSettings.READ_ONLY, modes.readOnly().toString(), false);
                }
            });
        }
        boolean isLocal = in.is(1, "LOCAL");
        int at = isLocal || in.is(1, "SESSION") ? 2 : 1;
        if (in.is(at, "TRANSACTION")) {
            Modes modes = modes(in, at + 1);
            return withName("", "SET", name -> transaction.setModes(modes.isolation(), modes.readOnly()));
        }
        String written = NameRules.lower(in.at(at).unquoted());
        boolean isZone = in.is(at, "TIME", "ZONE");
        String name = isZone
                ? "timezone"
                : Map.of("schema", "search_path", "names", "client_encoding").getOrDefault(written, written);
        if (name.equals("autocommit")) {
            throw PgException.unsupported("SET AUTOCOMMIT", "use BEGIN and COMMIT");
        }
        if (!settings.has(name)) {
            if (at > 1) {
                throw settings.unknown(name);
            }
            return null;
        }
        String value = value(
                in, isZone || in.is(at + 1, "TO") || in.is(at + 1, "=") ? at + 2 : at + 1, name.equals("search_path"));
        return withName(name, "SET", setting -> settings.set(setting, value, isLocal));
    }

    /** Returns null for DEFAULT. */
    private static @Nullable String value(TokenList in, int start, boolean hasNames) throws PgException {
        if (start >= in.size()) {
            throw syntaxError(in, start);
        }
        if (start == in.size() - 1 && (in.is(start, "DEFAULT") || in.is(start, "LOCAL"))) {
            return null;
        }
        StringBuilder value = new StringBuilder();
        for (int i = start; i < in.size(); i++) {
            String string = in.string(i);
            String text = string != null
                    ? string
                    : hasNames ? NameRules.written(in.at(i)) : in.at(i).unquoted();
            // In a search path, a string is one name.
            value.append(in.is(i, ",") ? ", " : hasNames ? PgSettings.inPath(text) : text);
        }
        return value.toString();
    }

    private @Nullable StatementPlan show(TokenList in) throws PgException {
        // These are statements of H2.
        if (in.isIn(1, Set.of("TABLES", "SCHEMAS", "COLUMNS", "DATABASES"))) {
            return null;
        }
        String name = settingName(in);
        return new Command(
                List.of(ResultColumn.text(name.equals("timezone") ? "TimeZone" : name)),
                false,
                () -> row(List.of(setting(name)), "SHOW"));
    }

    private static StatementPlan.Outcome row(List<String> values, String tag) {
        Iterator<List<String>> rows = List.of(values).iterator();
        return new StatementPlan.Outcome() {
            @Override
            public Object @Nullable [] nextRow() {
                return rows.hasNext() ? rows.next().toArray() : null;
            }

            @Override
            public String tag(long sentRows) {
                return tag;
            }
        };
    }

    private interface Call {
        String run() throws SQLException;
    }

    /** A SELECT of nothing but functions of the session, as asyncpg sends it. Returns null for any other query. */
    private @Nullable StatementPlan calls(TokenList in) {
        List<ResultColumn> columns = new ArrayList<>();
        List<Call> calls = new ArrayList<>();
        for (int end = 0; end < in.size(); ) {
            int at = in.is(end + 1, "pg_catalog", ".") ? end + 3 : end + 1;
            Call call = call(in, at);
            if (call == null) {
                return null;
            }
            end = in.next(at + 1);
            boolean hasAlias = in.is(end, "AS") && in.at(end + 1).isName();
            columns.add(ResultColumn.text(NameRules.written(in.at(hasAlias ? end + 1 : at))));
            calls.add(call);
            end += hasAlias ? 2 : 0;
            if (end < in.size() && !in.is(end, ",")) {
                return null;
            }
        }
        return new Command(columns, false, () -> {
            List<String> values = new ArrayList<>();
            for (Call call : calls) {
                values.add(call.run());
            }
            return row(values, "SELECT 1");
        });
    }

    private @Nullable Call call(TokenList in, int at) {
        if (in.is(at, "pg_advisory_unlock_all", "(", ")")) {
            // No session can hold such a lock.
            return () -> "";
        } else if (in.is(at, "current_setting", "(")
                && in.string(at + 2) instanceof String name
                && in.is(at + 3, ")")) {
            return () -> setting(name);
        } else if (in.is(at, "set_config", "(")
                && in.string(at + 2) instanceof String name
                && in.is(at + 3, ",")
                && in.string(at + 4) instanceof String value
                && (in.is(at + 5, ",", "TRUE", ")") || in.is(at + 5, ",", "FALSE", ")"))) {
            boolean isLocal = in.is(at + 6, "TRUE");
            return () -> {
                settings.set(NameRules.lower(name), value, isLocal);
                return setting(name);
            };
        }
        return null;
    }

    /** The value for SHOW and {@code current_setting}. */
    String setting(String name) throws PgException {
        return switch (NameRules.lower(name)) {
            case "transaction_isolation" -> transaction.isolation();
            case "transaction_read_only" -> transaction.isReadOnly() ? "on" : "off";
            default -> settings.get(NameRules.lower(name));
        };
    }

    private static String settingName(TokenList in) throws PgException {
        if (in.is(1, "TRANSACTION", "ISOLATION", "LEVEL")) {
            return "transaction_isolation";
        }
        return in.is(1, "TIME", "ZONE") ? "timezone" : NameRules.lower(lastName(in, 1, "SESSION"));
    }

    /** Reads the name with which the statement ends, after an optional word. */
    private static String lastName(TokenList in, int start, String optionalWord) throws PgException {
        int at = in.is(start, optionalWord) && start + 1 < in.size() ? start + 1 : start;
        if (at != in.size() - 1 || !in.at(at).isName() || in.at(at).text().length() > MAX_NAME_CHARS) {
            throw syntaxError(in, at);
        }
        return NameRules.written(in.at(at));
    }

    private static PgException syntaxError(TokenList in, int at) {
        return new PgException(
                "42601",
                "syntax error in " + in.at(0).upper() + " at "
                        + (at < in.size() ? PgException.quote(in.at(at).text()) : "its end"));
    }
}
