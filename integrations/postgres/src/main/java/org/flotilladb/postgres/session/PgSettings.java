package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.value.TextFormat;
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
    private static final Pattern DURATION = Pattern.compile("(\\d{1,10}) ?(ms|s|min|h|)");

    /** psql chooses its queries by the version, so it never changes. */
    private static final Map<String, String> FIXED = Map.of(
            "server_version", "14.0",
            "server_version_num", "140000",
            "version", "PostgreSQL 14.0 protocol, with the SQL of Flotilla",
            "server_encoding", "UTF8",
            "integer_datetimes", "on",
            "in_hot_standby", "off",
            "is_superuser", "off",
            "max_identifier_length", "256");

    /** A client may set these only to a value that means the same. */
    private static final Map<String, List<String>> CONFIRMED = Map.of(
            "client_encoding", List.of("UTF8", "utf-?8|unicode|sql_ascii"),
            "datestyle", List.of("ISO, MDY", "iso(, ?(mdy|dmy|ymd))?"),
            "intervalstyle", List.of("postgres", "postgres"),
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

    private final Connection connection;
    private final NameRules rules;
    private final String database;
    private final Map<String, String> values = new HashMap<>();
    private final Map<String, String> atLogin;

    /** The values to which the end of the transaction returns. */
    private final Map<String, String> afterCommit = new HashMap<>();

    private final Map<String, String> afterRollback = new HashMap<>();
    private final Map<String, String> reported = new HashMap<>();
    private boolean hasChanged = true;
    private ZoneId zone = ZoneOffset.UTC;
    private List<String> searchPath = List.of();

    PgSettings(Connection connection, NameRules rules, String database, Map<String, String> ofLogin)
            throws SQLException {
        this.connection = connection;
        this.rules = rules;
        this.database = database;
        CONFIRMED.forEach((name, meaning) -> values.put(name, meaning.get(0)));
        searchPath = List.of(rules.shown(connection.getSchema(), Set.of()));
        values.put("search_path", String.join("", searchPath));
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

    /**
     * @param value null for that of the login
     * @param isLocal whether it ends with the transaction
     */
    void set(String name, @Nullable String value, boolean isLocal) throws SQLException {
        String before = get(name);
        apply(name, value == null ? atLogin.getOrDefault(name, "") : value);
        afterRollback.putIfAbsent(name, before);
        if (isLocal) {
            afterCommit.putIfAbsent(name, before);
        } else {
            afterCommit.remove(name);
        }
    }

    void transactionEnded(boolean hasCommitted) throws SQLException {
        if (afterRollback.isEmpty()) {
            return;
        }
        Map<String, String> earlier = Map.copyOf(hasCommitted ? afterCommit : afterRollback);
        afterCommit.clear();
        afterRollback.clear();
        for (Map.Entry<String, String> each : earlier.entrySet()) {
            apply(each.getKey(), each.getValue());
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
                        case "statement_timeout" -> applyTimeout(word);
                        case READ_ONLY -> TextFormat.flag(word) ? "on" : "off";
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
            name = ZoneId.getAvailableZoneIds().stream()
                    .filter(text::equalsIgnoreCase)
                    .findFirst()
                    .orElseThrow(IllegalArgumentException::new);
            wanted = ZoneId.of(name);
        }
        run("SET TIME ZONE '" + wanted.getId() + "'");
        zone = wanted;
        return name;
    }

    private String applyTimeout(String text) throws SQLException {
        Matcher duration = DURATION.matcher(text);
        require(duration.matches());
        long unitMs = Map.of("s", 1000L, "min", 60_000L, "h", 3_600_000L).getOrDefault(duration.group(2), 1L);
        int timeoutMs = Math.toIntExact(Long.parseLong(duration.group(1)) * unitMs);
        run("SET QUERY_TIMEOUT " + timeoutMs);
        return timeoutMs == 0 ? "0" : timeoutMs + "ms";
    }

    /** As in PostgreSQL, a schema that does not exist is skipped. */
    private String applySearchPath(String text) throws SQLException {
        Set<String> existing = new HashSet<>();
        try (ResultSet schemas = connection.getMetaData().getSchemas()) {
            while (schemas.next()) {
                existing.add(schemas.getString(1));
            }
        }
        List<String> path = SqlToken.code(text).stream()
                .filter(SqlToken::isName)
                .map(rules::stored)
                .map(name -> existing.contains(name) ? name : NameRules.otherCase(name))
                .filter(existing::contains)
                .toList();
        if (path.isEmpty()) {
            throw new PgException(
                    "3F000",
                    "the search_path " + PgException.quote(text) + " names no schema that exists: \\dn lists them");
        }
        run("SET SCHEMA " + NameRules.quoted(path.get(0)));
        run("SET SCHEMA_SEARCH_PATH " + path.stream().map(NameRules::quoted).collect(Collectors.joining(", ")));
        searchPath = path.stream().map(name -> rules.shown(name, existing)).toList();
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
