package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.engine.postgres.ScalarText;
import org.flotilladb.engine.postgres.TimeText;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.sql.TableShapes;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;

/** The settings of PostgreSQL that the port knows. As there, a rollback undoes SET. Used by the thread of its connection. */
final class PgSettings {
    static final String ISOLATION = "default_transaction_isolation";
    static final String READ_ONLY = "default_transaction_read_only";
    static final Map<String, Integer> LEVELS = Map.of(
            "read uncommitted", Connection.TRANSACTION_READ_COMMITTED,
            "read committed", Connection.TRANSACTION_READ_COMMITTED,
            "repeatable read", Connection.TRANSACTION_REPEATABLE_READ,
            "serializable", Connection.TRANSACTION_SERIALIZABLE);

    private static final int MAX_VALUE_CHARS = 1000;
    /** A name in a search path. Without quotes it may have any character but a comma. */
    private static final Pattern SCHEMA = Pattern.compile("\\G\\s*(?:\"((?:[^\"]|\"\")*+)\"|([^\",\\s]+))\\s*(?:,|$)");

    private static final Pattern DURATION = Pattern.compile("(\\d{1,10}) ?(ms|s|min|h|)");

    /** psql chooses its queries by the version, so it never changes. */
    private static final Map<String, String> FIXED = Map.of(
            "server_version", "14.0",
            "server_version_num", "140000",
            "version", "PostgreSQL 14.0 protocol, with the SQL of Flotilla",
            "server_encoding", "UTF8",
            "integer_datetimes", "on",
            "in_hot_standby", "off",
            "default_table_access_method", "heap",
            "is_superuser", "off",
            "max_identifier_length", "256");

    /** A client may set these only to a value that means the same. */
    private static final Map<String, List<String>> CONFIRMED = Map.of(
            "client_encoding", List.of("UTF8", "'?(utf-?8|unicode|sql_ascii)'?"),
            "datestyle", List.of("ISO, MDY", "iso(, ?(mdy|dmy|ymd))?"),
            "intervalstyle", List.of("postgres", "postgres"),
            "jit", List.of("off", "off|false"),
            "bytea_output", List.of("hex", "hex"),
            "extra_float_digits", List.of("3", "[123]"),
            "standard_conforming_strings", List.of("on", "on|true"));

    /** The client learns each change of these. */
    private static final List<String> REPORTED = List.of(
            "server_version",
            "server_encoding",
            "client_encoding",
            "DateStyle",
            "IntervalStyle",
            "TimeZone",
            "integer_datetimes",
            "standard_conforming_strings",
            "application_name",
            READ_ONLY,
            "in_hot_standby",
            "is_superuser");

    /** The settings at some point of a transaction. */
    record Snapshot(Map<String, String> values, Map<String, String> afterCommit) {}

    private final Connection connection;
    private final TableShapes tables;
    private final String user;
    private final NameRules rules;
    private final String database;
    private final Map<String, String> values = new HashMap<>();
    private final Map<String, String> atLogin;

    /** The values that SET LOCAL hides until the commit. */
    private final Map<String, String> afterCommit = new HashMap<>();

    /** Null until the transaction sets something. */
    private @Nullable Snapshot afterRollback;

    private final Map<String, String> reported = new HashMap<>();
    private boolean hasChanged = true;
    private ZoneId zone = ZoneOffset.UTC;
    private List<String> searchPath = List.of();

    /** The stored names of the schemas in the path.  */
    private List<String> storedPath = List.of();

    private boolean lacksSchemas;
    private int statementTimeoutMs;

    PgSettings(Connection connection, NameRules rules, TableShapes tables, String database, Map<String, String> ofLogin)
            throws SQLException {
        this.connection = connection;
        this.rules = rules;
        this.tables = tables;
        this.database = database;
        CONFIRMED.forEach((name, meaning) -> values.put(name, meaning.get(0)));
        searchPath = List.of(rules.shown(connection.getSchema(), Set.of()));
        values.put("search_path", inPath(searchPath.getFirst()));
        try (Statement query = connection.createStatement();
                ResultSet row = query.executeQuery("SELECT CURRENT_USER, LOCK_TIMEOUT()")) {
            row.next();
            user = row.getString(1).equals(row.getString(1).toUpperCase(Locale.ROOT))
                    ? NameRules.lower(row.getString(1))
                    : row.getString(1);
            values.put("lock_timeout", duration(row.getInt(2)));
        }
        values.putAll(Map.of(
                "application_name",
                "",
                "client_min_messages",
                "notice",
                "statement_timeout",
                "0",
                ISOLATION,
                "read committed",
                READ_ONLY,
                "off"));
        apply("timezone", "UTC");
        for (Map.Entry<String, String> each : ofLogin.entrySet()) {
            apply(NameRules.lower(each.getKey()), each.getValue());
        }
        atLogin = Map.copyOf(values);
    }

    /** @param name in lower case, as in the other methods */
    boolean has(String name) {
        return values.containsKey(name) || FIXED.containsKey(name);
    }

    String get(String name) throws PgException {
        String value = switch (name) {
            case "current_database" -> database;
            case "current_user" -> user;
            case "current_schema" -> searchPath.get(0);
            default -> values.getOrDefault(name, FIXED.get(name));
        };
        if (value == null) {
            throw unknown(name);
        }
        return value;
    }

    PgException unknown(String name) {
        return new PgException(
                "42704",
                "there is no setting " + PgException.quote(name) + " to use here; there are "
                        + String.join(", ", names()));
    }

    /** Those that a client can set. */
    Set<String> names() {
        return new TreeSet<>(values.keySet());
    }

    ZoneId zone() {
        return zone;
    }

    List<String> searchPath() {
        return searchPath;
    }

    List<String> storedPath() {
        return storedPath;
    }

    /** 0 for none. */
    int statementTimeoutMs() {
        return statementTimeoutMs;
    }

    /** A schema of the path counts from the moment at which it is created. */
    void findNewSchemas() throws SQLException {
        if (lacksSchemas) {
            applySearchPath(get("search_path"));
        }
    }

    /**
     * @param value null for that of the login
     * @param isLocal whether it ends with the transaction
     */
    void set(String name, @Nullable String value, boolean isLocal) throws SQLException {
        String before = get(name);
        afterRollback = afterRollback != null ? afterRollback : snapshot();
        apply(name, value == null ? atLogin.getOrDefault(name, "") : value);
        if (isLocal) {
            afterCommit.putIfAbsent(name, before);
        } else {
            afterCommit.remove(name);
        }
    }

    Snapshot snapshot() {
        return new Snapshot(Map.copyOf(values), Map.copyOf(afterCommit));
    }

    /** If a schema is gone by now, only the end of the connection keeps the session from using that of another tenant. */
    void restore(Snapshot earlier) throws SQLException {
        afterCommit.clear();
        afterCommit.putAll(earlier.afterCommit());
        for (Map.Entry<String, String> each : earlier.values().entrySet()) {
            try {
                if (!each.getValue().equals(values.get(each.getKey()))) {
                    apply(each.getKey(), each.getValue());
                }
            } catch (SQLException e) {
                throw PgException.fatal(
                        "08006",
                        "the setting " + each.getKey() + " cannot be restored: connect again. " + e.getMessage());
            }
        }
    }

    void transactionEnded(boolean hasCommitted) throws SQLException {
        Snapshot atBegin = afterRollback;
        afterRollback = null;
        if (atBegin != null) {
            restore(new Snapshot(hasCommitted ? Map.copyOf(afterCommit) : atBegin.values(), Map.of()));
        }
    }

    /** Tells the client the values that it does not know yet. */
    void report(MessageOutput out) throws IOException, PgException {
        for (String name : hasChanged ? REPORTED : List.<String>of()) {
            String value = get(NameRules.lower(name));
            if (!value.equals(reported.put(name, value))) {
                out.send('S', new MessageBody().string(name).string(value));
            }
        }
        hasChanged = false;
    }

    private void apply(String name, String value) throws SQLException {
        String word = NameRules.lower(value.strip());
        try {
            require(value.length() <= MAX_VALUE_CHARS);
            values.put(
                    name,
                    switch (name) {
                        case "application_name", "client_min_messages" -> value;
                        case "timezone" -> applyZone(value.strip());
                        case "search_path" -> applySearchPath(value);
                        case "statement_timeout" -> {
                            statementTimeoutMs = milliseconds(word);
                            yield duration(statementTimeoutMs);
                        }
                        case "lock_timeout" -> {
                            // For H2, 0 means not to wait.
                            int timeoutMs = milliseconds(word);
                            run("SET LOCK_TIMEOUT " + (timeoutMs == 0 ? Integer.MAX_VALUE : timeoutMs));
                            yield duration(timeoutMs);
                        }
                        case READ_ONLY -> ScalarText.flag(word) ? "on" : "off";
                        case ISOLATION -> {
                            require(LEVELS.containsKey(word));
                            yield word;
                        }
                        default -> confirmed(name, word);
                    });
            hasChanged = true;
        } catch (IllegalArgumentException | DateTimeException | ArithmeticException e) {
            String advice = name.equals("timezone")
                    ? "use a name such as Europe/Rome, or a number of hours"
                    : "it stays " + values.get(name);
            throw new PgException(
                    "22023", PgException.quote(value) + " is not supported for the setting " + name + ": " + advice);
        }
    }

    private String confirmed(String name, String word) throws PgException {
        List<String> meaning = CONFIRMED.get(name);
        if (meaning == null) {
            throw unknown(name);
        }
        require(word.matches(meaning.get(1)));
        return meaning.get(0);
    }

    /** In PostgreSQL, GMT+2 is west of Greenwich and 2 is east. It reads +02:00 as west and H2 as east, so that is refused. */
    private String applyZone(String text) throws SQLException {
        ZoneId wanted;
        String name;
        Matcher posix =
                Pattern.compile("(?i)(?:GMT|UTC)([+-])(\\d\\d?)(?::(\\d\\d))?").matcher(text);
        if (posix.matches() || text.matches("[+-]?\\d\\d?")) {
            int minutes = posix.matches()
                    ? (Integer.parseInt(posix.group(2)) * 60
                                    + (posix.group(3) == null ? 0 : Integer.parseInt(posix.group(3))))
                            * ("+".equals(posix.group(1)) ? -1 : 1)
                    : Integer.parseInt(text) * 60;
            wanted = ZoneOffset.ofTotalSeconds(minutes * 60);
            name = minutes == 0
                    ? "UTC"
                    : "GMT" + ZoneOffset.ofTotalSeconds(-minutes * 60).getId();
        } else {
            name = Optional.ofNullable(TimeText.zoneName(text)).orElseThrow(IllegalArgumentException::new);
            wanted = ZoneId.of(name);
        }
        run("SET TIME ZONE '" + wanted.getId() + "'");
        zone = wanted;
        return name;
    }

    private static int milliseconds(String text) {
        Matcher duration = DURATION.matcher(text);
        require(duration.matches());
        long unitMs = Map.of("s", 1000L, "min", 60_000L, "h", 3_600_000L).getOrDefault(duration.group(2), 1L);
        return Math.toIntExact(Long.parseLong(duration.group(1)) * unitMs);
    }

    /** In the largest unit that divides it. */
    private static String duration(int ms) {
        return ms == 0
                ? "0"
                : ms % 3_600_000 == 0
                        ? ms / 3_600_000 + "h"
                        : ms % 60_000 == 0 ? ms / 60_000 + "min" : ms % 1000 == 0 ? ms / 1000 + "s" : ms + "ms";
    }

    /** The text of one name in a search path. */
    static String inPath(String name) {
        return name.matches("[a-z_][a-z0-9_]*") ? name : NameRules.quoted(name);
    }

    /** As in PostgreSQL, a schema that does not exist is skipped. */
    private String applySearchPath(String text) throws SQLException {
        Set<String> existing = tables.schemas();
        List<String> path = new ArrayList<>();
        boolean lacksSome = false;
        int end = 0;
        for (Matcher part = SCHEMA.matcher(text); part.find(); end = part.end()) {
            String written =
                    part.group(1) != null ? part.group(1).replace("\"\"", "\"") : NameRules.lower(part.group(2));
            String name = written.equals("$user") ? user : written;
            List<String> found = existing.stream()
                    .filter(each ->
                            each.equals(name) || rules.shown(each, Set.of()).equals(name))
                    .toList();
            if (found.size() > 1) {
                throw PgException.unsupported(
                        "a search_path with one of the schemas " + found,
                        "rename one, or qualify the names of the tables");
            }
            lacksSome |= found.isEmpty() && !name.startsWith("pg_");
            path.addAll(name.startsWith("pg_") ? List.of() : found);
        }
        require(end == text.length());
        if (path.isEmpty()) {
            throw new PgException(
                    "3F000",
                    "the search_path " + PgException.quote(text) + " names no schema that exists: \\dn lists them");
        }
        if (!path.equals(storedPath)) {
            run("SET SCHEMA " + NameRules.quoted(path.getFirst()));
            run("SET SCHEMA_SEARCH_PATH " + path.stream().map(NameRules::quoted).collect(Collectors.joining(", ")));
            storedPath = path;
            searchPath = path.stream().map(name -> rules.shown(name, existing)).toList();
            tables.forget();
        }
        lacksSchemas = lacksSome;
        return text;
    }

    private void run(String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void require(boolean isValid) {
        if (!isValid) {
            throw new IllegalArgumentException();
        }
    }
}
