package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.Collectors;
import org.h2.util.TimeZoneProvider;

/**
 * The settings of a URL. Each definition determines the parser, {@code Driver.getPropertyInfo}, the table in
 * docs/reference.md and the error for an unknown key.
 */
public enum UrlSetting {
    USER(Scope.CONNECTION, Type.TEXT, "", "The user. The first one of a new database becomes its administrator"),
    PASSWORD(Scope.CONNECTION, Type.TEXT, "", "The password of the user"),
    INIT(
            Scope.BEGINNING,
            Type.TEXT,
            "",
            "SQL that each new connection runs first. In a URL, `\\;` separates statements (`\\&` in the other"
                    + " form)"),
    IFEXISTS(Scope.DATABASE, Type.FLAG, "FALSE", "Do not create a missing database"),
    FORBID_CREATION(Scope.PARSER, Type.FLAG, "FALSE", "The same as IFEXISTS"),
    IGNORE_UNKNOWN_SETTINGS(Scope.PARSER, Type.FLAG, "FALSE", "An unknown setting in this URL is no error"),
    BACKUPS(
            Scope.RESTORE,
            Type.TEXT,
            "",
            "Directory or `s3://` location that keeps the [backups](backup.md) and all changes, and restores the database if it does not exist"),
    COPY(
            Scope.RESTORE,
            Type.FLAG,
            "FALSE",
            "The database is a [staging copy](backup-details.md#fill-a-staging-system): it writes nothing to BACKUPS or RESTORE_FROM, and its scheduled statements are paused"),
    RESTORE_FROM(
            Scope.RESTORE,
            Type.TEXT,
            "",
            "Like BACKUPS, but it [only restores](backup-details.md#restore-without-taking-backups), and sets no schedule. It may name a file"),
    RESTORE_REQUIRED(
            Scope.RESTORE,
            Type.FLAG,
            "FALSE",
            "Fail if BACKUPS or RESTORE_FROM has no backup, instead of beginning an empty database"),
    AUTO_SERVER(
            Scope.DIRECTORY,
            Type.FLAG,
            "FALSE",
            "Other processes of the same user can [open the directory](embedding.md#a-second-process) with this URL while it is in use"),
    NODES(
            Scope.EMBEDDED,
            Type.NUMBER,
            "1",
            "Number of Stores in the process, from 1 to 5. It is fixed when a directory is created"),
    REGION_SPLIT_BYTES(
            Scope.EMBEDDED,
            Type.NUMBER,
            "0",
            "Size in bytes at which a Region is split; 0: as the placement settings say. The first connection sets it"),
    DB_CLOSE_DELAY(
            Scope.OPEN,
            Type.NUMBER,
            "0",
            "Seconds that a database stays open after its last connection; -1: until the process stops"),
    DB_CLOSE_ON_EXIT(Scope.OPEN, Type.FLAG, "TRUE", "No effect: a database closes after the shutdown hooks"),
    OPERATION_TIMEOUT_MS(
            Scope.CLUSTER,
            Type.NUMBER,
            "20000",
            "Time after which a statement without a response of the cluster fails; a commit then asks as long again for its outcome. The first connection sets it"),
    SQL_AT(
            Scope.REMOTE,
            Type.TEXT,
            "",
            "Where the [session](sessions.md) runs. By default in the `CLIENT`, and at a `NODE` for users without `ADMIN` in a cluster with certificates, and for other accounts on loopback",
            "CLIENT",
            "NODE"),
    ADDRESS_MAP(
            Scope.REMOTE,
            Type.TEXT,
            "",
            "For nodes behind [forwarded ports](deployment.md#forwarded-ports): pairs `advertised:port=reachable:port`, separated by commas"),
    SERVE_SESSIONS(
            Scope.NODE, Type.FLAG, "FALSE", "The node runs [sessions](sessions.md) for all clients in other processes"),
    CERTS(
            Scope.SECURITY,
            Type.TEXT,
            "",
            "Directory with the certificates of the client, or of the node in a `node:` URL, made by `flotilla certs`."
                    + " Without PASSWORD, the certificate of the client proves its user"),
    CA(
            Scope.LOGIN,
            Type.TEXT,
            "",
            "File `ca.crt` of the cluster, for clients that have no certificate and log in with USER and PASSWORD"),
    SECRET_FILE(
            Scope.SECURITY,
            Type.TEXT,
            "",
            "File with the [secret](security.md#one-machine) of nodes without certificates, in place of that of this account"),
    INSECURE(
            Scope.SECURITY,
            Type.FLAG,
            "FALSE",
            "Let the node listen on any address without encryption and login, and let a client trust any such node. Only for closed test networks"),
    MAX_TRANSACTION_BYTES(
            Scope.CLIENT,
            Type.NUMBER,
            "0",
            "Memory in bytes for the locks and recent writes of a transaction; 0: a third of the heap. The first"
                    + " connection sets it"),
    MAX_TEMPORARY_BYTES(
            Scope.CLIENT,
            Type.NUMBER,
            "0",
            "Size in bytes of the temporary files of all open transactions; 0: no limit, but mem: keeps its writes on the heap. The"
                    + " first connection sets it"),
    SEQUENCE_BLOCKS(
            Scope.CLIENT,
            Type.FLAG,
            "FALSE",
            "Take the values of sequences in blocks, which saves a request but does not keep"
                    + " their order across processes. The first connection sets it"),
    DATABASE(Scope.NODE_CONNECTION, Type.TEXT, "main", "The name of the database"),
    LISTEN(Scope.NODE, Type.TEXT, "127.0.0.1:7411", "Address at which the node listens, host:port"),
    ADVERTISE(Scope.NODE, Type.TEXT, "", "Address at which other nodes reach this node, if it differs from LISTEN"),
    PEERS(
            Scope.NODE,
            Type.TEXT,
            "",
            "All nodes of a new cluster, including this one: 1, 3 or 5 addresses host:port, separated by commas."
                    + " The same list on each node. A node that is not in the list joins these nodes"),
    JOIN(Scope.NODE, Type.TEXT, "", "Some nodes of the cluster to join: host:port, separated by commas"),
    DISCOVER(
            Scope.NODE,
            Type.TEXT,
            "",
            "Names or addresses of all instances: host:port, separated by commas. The node finds its own address among them, and joins their cluster or founds one"),
    EXPECT(Scope.NODE, Type.NUMBER, "3", "With DISCOVER: the least number of empty instances that found a new cluster"),
    EPHEMERAL(
            Scope.NODE,
            Type.FLAG,
            "FALSE",
            "The directory does not outlive the process. The node leaves the cluster when it shuts down, and is replaced when it is killed"),
    ALLOW_JAVA(
            Scope.NODE,
            Type.FLAG,
            "FALSE",
            "Switch on the setting [`allow_java`](security.md#code-in-the-database) of the cluster at each start, because no restore does"),
    BACKUP_PLACES(
            Scope.NODE,
            Type.TEXT,
            "",
            "Further [backup locations](backup-details.md#allowed-locations) besides BACKUPS and RESTORE_FROM in and below which schedules may write backups, separated by commas"),
    HTTP(
            Scope.NODE,
            Type.TEXT,
            "",
            "Address at which the node answers `/live`, `/serving`, `/ready` and `/metrics`, host:port"),
    CONSOLE(Scope.NODE, Type.FLAG, "FALSE", "The node also serves the [console](console.md) at the address of HTTP"),
    REPLACE_LOST(
            Scope.NODE,
            Type.FLAG,
            "FALSE",
            "If the directory is empty but the cluster knows this node, the directory is lost: replace the node's Store."
                    + " Not for a disk that may be mounted later"),
    WITNESS(
            Scope.NODE,
            Type.FLAG,
            "FALSE",
            "The node votes, but stores no rows. Two nodes with rows and a witness survive the loss of any one of the three"),
    WARM_UP(
            Scope.NODE,
            Type.TEXT,
            "BACKGROUND",
            "A node with `PEERS`, `JOIN` or `DISCOVER` [warms up](deployment.md#the-warm-up) before it is ready. With `WAIT` any node does, and its first connection waits for that",
            "BACKGROUND",
            "WAIT",
            "OFF"),
    LABEL(
            Scope.NODE,
            Type.TEXT,
            "",
            "Location of the node: `zone=NAME`, `host=NAME`, or both separated by a comma. The replicas of a Region"
                    + " are kept at different locations"),
    START_TIMEOUT_MS(
            Scope.NODE_CONNECTION,
            Type.NUMBER,
            "60000",
            "Time that a connection waits for the cluster, which may need other nodes to start"),
    MAX_MEMORY_BYTES(
            Scope.NODE,
            Type.NUMBER,
            "134217728",
            "Memory outside the heap for the cache and write buffers of the node"),
    ROW_CACHE_BYTES(
            Scope.NODE,
            Type.NUMBER,
            "0",
            "Heap for the [row cache](sizing.md#heap) of the node, at most half of the heap. 0: up to a quarter"),
    MAX_DISK_BYTES(
            Scope.NODE,
            Type.NUMBER,
            "0",
            "Largest size of the data directory. The node rejects writes before it is reached. 0: the size of the"
                    + " file system"),
    NETWORK_THREADS(Scope.NODE, Type.NUMBER, "2", "Threads for the connections of the node"),

    MODE(
            Scope.DATABASE,
            Type.TEXT,
            "REGULAR",
            "SQL compatibility mode",
            "REGULAR",
            "STRICT",
            "LEGACY",
            "DB2",
            "DERBY",
            "HSQLDB",
            "MARIADB",
            "MSSQLSERVER",
            "MYSQL",
            "ORACLE",
            "POSTGRESQL"),
    CASE_INSENSITIVE_IDENTIFIERS(Scope.DATABASE, Type.FLAG, "FALSE", "Names are compared without regard to case"),
    DATABASE_TO_UPPER(Scope.DATABASE, Type.FLAG, "TRUE", "Names without quotes become upper case"),
    DATABASE_TO_LOWER(Scope.DATABASE, Type.FLAG, "FALSE", "Names without quotes become lower case"),
    DEFAULT_NULL_ORDERING(
            Scope.DATABASE, Type.TEXT, "LOW", "Where NULL sorts by default", "LOW", "HIGH", "FIRST", "LAST"),
    IGNORECASE(Scope.DATABASE, Type.FLAG, "FALSE", "VARCHAR columns of new tables ignore case"),
    COLLATION(Scope.DATABASE, Type.TEXT, "OFF", "How the strings of a new database are compared"),
    ZERO_BASED_ENUMS(Scope.DATABASE, Type.FLAG, "FALSE", "Values of ENUM count from 0"),
    DEFAULT_ESCAPE(Scope.DATABASE, Type.TEXT, "\\", "The escape character of LIKE"),
    OPTIMIZE_REUSE_RESULTS(Scope.DATABASE, Type.FLAG, "TRUE", "Reuse the result of the same query on the same data"),
    IGNORE_CATALOGS(Scope.DATABASE, Type.FLAG, "FALSE", "The catalog in a qualified name is not checked"),
    DROP_RESTRICT(
            Scope.DATABASE, Type.FLAG, "TRUE", "DROP without CASCADE fails if another object depends on this one"),
    MAX_QUERY_TIMEOUT(Scope.DATABASE, Type.NUMBER, "0", "Upper limit and default of QUERY_TIMEOUT; 0: none"),
    REFERENTIAL_INTEGRITY(
            Scope.DATABASE, Type.FLAG, "TRUE", "This process checks foreign keys. Only for administrators"),
    BUILTIN_ALIAS_OVERRIDE(
            Scope.DATABASE, Type.FLAG, "FALSE", "An alias may replace a function of H2. Only for administrators"),
    QUERY_STATISTICS(
            Scope.DATABASE, Type.FLAG, "FALSE", "Fill `INFORMATION_SCHEMA.QUERY_STATISTICS`. Only for administrators"),
    ALLOW_LITERALS(
            Scope.DATABASE,
            Type.TEXT,
            "ALL",
            "The literals that statements may contain. The database stores it. Only for administrators",
            "ALL",
            "NUMBERS",
            "NONE"),

    LOCK_TIMEOUT(Scope.SESSION, Type.NUMBER, "2000", "Milliseconds that a statement waits for a lock"),
    DEFAULT_LOCK_TIMEOUT(Scope.PARSER, Type.NUMBER, "2000", "LOCK_TIMEOUT, if the URL has none"),
    QUERY_TIMEOUT(Scope.SESSION, Type.NUMBER, "0", "Milliseconds after which a statement is cancelled; 0: never"),
    SCHEMA(Scope.SESSION, Type.TEXT, "PUBLIC", "The schema of names without one"),
    SCHEMA_SEARCH_PATH(Scope.SESSION, Type.TEXT, "", "Schemas that are searched for such names, in this order"),
    NON_KEYWORDS(Scope.SESSION, Type.TEXT, "", "Keywords that may be names, separated by commas"),
    TIME_ZONE(Scope.SESSION, Type.TEXT, "", "The session's time zone; the JVM's by default"),
    AUTOCOMMIT(Scope.SESSION, Type.FLAG, "TRUE", "Whether a connection begins in autocommit mode"),
    LAZY_QUERY_EXECUTION(
            Scope.SESSION,
            Type.FLAG,
            "FALSE",
            "Read rows while the application reads the result, instead of all rows before"),
    PUSHDOWN(
            Scope.SESSION,
            Type.FLAG,
            "TRUE",
            "Evaluate queries where the rows are stored, and read only the rows that they need. The results are the same"),
    H2_PLANS(
            Scope.SESSION,
            Type.FLAG,
            "FALSE",
            "Run each query with the indexes and the order of joins that H2 chooses, and without hash tables"),
    STALENESS(
            Scope.SESSION,
            Type.TEXT,
            "",
            "Largest age of rows that queries read from the local replica when it cannot prove that it has the"
                    + " newest ones, such as `5s` or `500ms`. Applies to queries under READ COMMITTED"),
    AS_OF(
            Scope.SESSION,
            Type.TEXT,
            "",
            "The connection reads [the past](undo.md): an age such as `10min`, a time, or a position. Only for administrators"),
    SLOW_STATEMENT_MS(
            Scope.SESSION,
            Type.NUMBER,
            "1000",
            "Milliseconds from which a statement is [logged](monitoring.md#slow-statements); -1: never"),
    SLOW_STATEMENT_VALUES(
            Scope.SESSION, Type.FLAG, "FALSE", "The log of slow statements shows their literals and parameters"),
    CATALOG(Scope.SESSION, Type.TEXT, "", "The connection fails unless the catalog has this name"),
    THROTTLE(Scope.SESSION, Type.NUMBER, "0", "Milliseconds that the session pauses after each 50 ms of work"),
    TRUNCATE_LARGE_LENGTH(Scope.SESSION, Type.FLAG, "FALSE", "A data type that is too long gets the largest length"),
    VARIABLE_BINARY(Scope.SESSION, Type.FLAG, "FALSE", "BINARY means BINARY VARYING"),
    OLD_INFORMATION_SCHEMA(Scope.SESSION, Type.FLAG, "FALSE", "INFORMATION_SCHEMA as in H2 1.x");

    /** The component that a setting configures. */
    enum Scope {
        CONNECTION,
        /** The parser of the URL applies these settings of H2. */
        PARSER,
        /** Actions of a new connection. */
        BEGINNING,
        /** The time at which the database closes. */
        OPEN,
        EMBEDDED("mem:", "file:"),
        DIRECTORY("file:"),
        /** The content of a new database. */
        RESTORE("file:", "node:"),
        /** The node itself. Connections to a running node must have the same values or omit them. */
        NODE("node:"),
        /** A connection through a node in this process. */
        NODE_CONNECTION("node:"),
        CLUSTER("//", "node:"),
        /** The encryption of connections to nodes. */
        SECURITY("//", "node:"),
        /** The encryption of connections to a cluster of other processes. */
        LOGIN("//"),
        /** A connection to a cluster of other processes. */
        REMOTE("//"),
        /** The transactions of this process. */
        CLIENT,
        /** The catalog mirror of a database. H2 defines these settings, except IFEXISTS. */
        DATABASE,
        /** A session. H2 defines these settings. */
        SESSION;

        /** The forms of URL that support the settings; empty: all. */
        private final List<String> forms;

        Scope(String... forms) {
            this.forms = List.of(forms);
        }

        /** Whether a system property or an environment variable can set the value. */
        boolean isFromProcess() {
            return this == NODE || this == NODE_CONNECTION || this == SECURITY;
        }

        /** Whether the first connection to a node in this process determines the values. */
        boolean configuresNode() {
            return this == NODE || this == SECURITY;
        }

        /** Whether URLs of this form support the settings. */
        boolean fits(String form) {
            return forms.isEmpty() || forms.contains(form);
        }

        /** Returns the forms as text, each in the given quotes; empty if all forms support the settings. */
        String forms(String before, String after) {
            return forms.stream().map(form -> before + form + after).collect(Collectors.joining(" and "));
        }
    }

    /** The type of a value. */
    enum Type {
        TEXT,
        NUMBER,
        FLAG
    }

    private final Scope scope;
    private final Type type;
    private final String defaultValue;
    private final String description;
    private final List<String> choices;

    UrlSetting(Scope scope, Type type, String defaultValue, String description, String... choices) {
        this.scope = scope;
        this.type = type;
        this.defaultValue = defaultValue;
        this.description = description;
        this.choices = type == Type.FLAG ? List.of("FALSE", "TRUE") : List.of(choices);
    }

    /** Returns the key as written in a URL. One key of H2 contains a blank. */
    String key() {
        return this == TIME_ZONE ? "TIME ZONE" : name();
    }

    Scope scope() {
        return scope;
    }

    /** The default value. */
    String defaultValue() {
        return defaultValue;
    }

    String description() {
        return description;
    }

    /** The possible values; empty: any. */
    List<String> choices() {
        return choices;
    }

    /** Validates a value and returns its normal form. */
    String checked(String value) throws SQLException {
        String plain = value.trim();
        String upper = UrlValues.word(plain);
        switch (type) {
            case FLAG -> {
                return UrlValues.flag(plain)
                        .map(isOn -> isOn ? "TRUE" : "FALSE")
                        .orElseThrow(() -> UrlSettings.error(
                                "The setting " + key() + " must be TRUE or FALSE, it is '" + plain + "'."));
            }
            case NUMBER -> {
                return UrlValues.number(plain)
                        .map(Object::toString)
                        .orElseThrow(() -> UrlSettings.error(
                                "The setting " + key() + " must be a whole number, it is '" + plain + "'."));
            }
            default -> {
                if (this == TIME_ZONE && !plain.isEmpty() && !isTimeZone(plain)) {
                    throw UrlSettings.error(
                            "The setting TIME ZONE must be a zone such as Europe/Rome or +02:00, it is '" + plain
                                    + "'.");
                }
                if (this == ALLOW_LITERALS && upper.matches("[012]")) {
                    return List.of("NONE", "NUMBERS", "ALL").get(Integer.parseInt(upper));
                }
                if (this == DEFAULT_ESCAPE && plain.length() == 2 && plain.charAt(0) == '\\') {
                    // In the URLs of H2, a backslash protects the next character.
                    return plain.substring(1);
                }
                if (!choices.isEmpty() && !choices.contains(upper)) {
                    throw UrlSettings.error("The setting " + key() + " must be one of " + String.join(", ", choices)
                            + ", it is '" + plain + "'.");
                }
                return choices.isEmpty() ? plain : upper;
            }
        }
    }

    private static boolean isTimeZone(String id) {
        try {
            return TimeZoneProvider.ofId(id) != null;
        } catch (RuntimeException e) {
            return false;
        }
    }
}
