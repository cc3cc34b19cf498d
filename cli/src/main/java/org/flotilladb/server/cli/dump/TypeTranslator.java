package org.flotilladb.server.cli.dump;

import static org.flotilladb.server.cli.dump.ColumnType.BIGINT;
import static org.flotilladb.server.cli.dump.ColumnType.BLOB;
import static org.flotilladb.server.cli.dump.ColumnType.CLOB;
import static org.flotilladb.server.cli.dump.ColumnType.DECFLOAT;
import static org.flotilladb.server.cli.dump.ColumnType.DOUBLE;
import static org.flotilladb.server.cli.dump.ColumnType.VARBINARY;
import static org.flotilladb.server.cli.dump.ColumnType.VARCHAR;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/** Reads the types of a dialect, and lists the types of the target database that may replace them. */
final class TypeTranslator {
    private static final int MAX_DIMENSIONS = 3;
    private static final Set<String> MODIFIERS = Set.of("UNSIGNED", "SIGNED", "ZEROFILL");
    private static final Set<String> INTERVAL_FIELDS = Set.of("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "TO");
    private static final Set<String> AFTER_SQLITE_TYPE = Set.of(
            "CONSTRAINT",
            "PRIMARY",
            "NOT",
            "NULL",
            "UNIQUE",
            "CHECK",
            "DEFAULT",
            "COLLATE",
            "REFERENCES",
            "GENERATED",
            "AS");

    private final DumpDialect dialect;
    /** Enumerations and domains, by the last two parts of their names. */
    private final Map<String, SourceType> defined = new HashMap<>();

    /**
     * A type of the dump.
     *
     * @param name the name in lower case, without arguments
     * @param candidates the types that may replace it. A column gets the first one that holds all its values
     * @param known whether the first candidate is equivalent
     * @param constraints the default and the constraints of a domain
     */
    record SourceType(String name, List<ColumnType> candidates, boolean known, List<DumpToken> constraints) {}

    TypeTranslator(DumpDialect dialect) {
        this.dialect = dialect;
    }

    void defineEnum(List<DumpToken> path, List<String> labels) {
        ColumnType type = ColumnType.enumeration(labels);
        defined.put(key(path), type(key(path), type == null ? null : List.of(type)));
    }

    void defineDomain(List<DumpToken> path, TokenCursor in) {
        SourceType base = read(in);
        List<DumpToken> constraints = new ArrayList<>(base.constraints());
        constraints.addAll(in.rest());
        defined.put(key(path), new SourceType(base.name(), base.candidates(), base.known(), constraints));
    }

    private static String key(List<DumpToken> path) {
        return path.stream()
                .map(part -> part.text().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining("."))
                .replaceFirst("^(public|pg_catalog)\\.", "");
    }

    SourceType read(TokenCursor in) {
        if (dialect == DumpDialect.SQLITE) {
            return readSqlite(in);
        }
        in.accept("NATIONAL");
        String name = key(in.path());
        List<String> arguments = List.of();
        boolean unsigned = false;
        int dimensions = 0;
        while (true) {
            if (in.at("(")) {
                arguments = arguments(in);
            } else if (in.accept("VARYING")) {
                name += " varying";
            } else if (in.accept("WITH", "TIME", "ZONE")) {
                name += "tz";
            } else if (in.peek().isIn(MODIFIERS)) {
                unsigned |= !in.next().is("SIGNED");
            } else if (in.accept("[")) {
                in.skipPast("]");
                dimensions++;
            } else if (name.equals("interval") && in.peek().isIn(INTERVAL_FIELDS)) {
                in.next();
            } else if (in.accept("ARRAY")) {
                dimensions += in.at("[") ? 0 : 1;
            } else if (!in.accept("PRECISION") && !in.accept("WITHOUT", "TIME", "ZONE")) {
                break;
            }
        }
        SourceType type = defined.get(name);
        if (type == null) {
            type = type(
                    name, dialect == DumpDialect.MYSQL ? mysql(name, arguments, unsigned) : postgres(name, arguments));
        }
        return dimensions == 0 ? type : array(type);
    }

    /** PostgreSQL ignores the declared number of dimensions, so the values decide. */
    private static SourceType array(SourceType element) {
        List<ColumnType> candidates = new ArrayList<>();
        ColumnType type = element.candidates().get(0);
        for (int i = 0; i < MAX_DIMENSIONS; i++) {
            type = type.array();
            candidates.add(type);
        }
        candidates.addAll(List.of(VARCHAR, CLOB));
        return new SourceType(element.name() + "[]", candidates, element.known(), List.of());
    }

    private static List<String> arguments(TokenCursor in) {
        return in.group().items().stream().map(item -> item.peek().text()).toList();
    }

    /** Text is the last candidate of each type, because it keeps a value as the dump writes it. */
    private SourceType type(String name, List<ColumnType> preferred) {
        List<ColumnType> candidates = new ArrayList<>(preferred == null ? List.of() : preferred);
        if (!candidates.contains(BLOB)) {
            List<ColumnType> last =
                    dialect == DumpDialect.SQLITE ? List.of(VARCHAR, CLOB, VARBINARY, BLOB) : List.of(VARCHAR, CLOB);
            last.stream().filter(type -> !candidates.contains(type)).forEach(candidates::add);
        }
        return new SourceType(name, candidates, preferred != null, List.of());
    }

    private static List<ColumnType> postgres(String name, List<String> arguments) {
        int digits = number(arguments, 0, 6);
        return switch (name) {
            case "smallint", "int2", "smallserial", "serial2" -> List.of(ColumnType.SMALLINT);
            case "integer", "int", "int4", "serial", "serial4" -> List.of(ColumnType.INTEGER);
            case "bigint", "int8", "bigserial", "serial8", "oid" -> List.of(BIGINT);
            case "real", "float4" -> List.of(ColumnType.REAL);
            case "double", "float", "float8" -> List.of(DOUBLE);
            case "numeric", "decimal" ->
                List.of(arguments.isEmpty() ? ColumnType.SHORT_DECFLOAT : numeric(arguments), DECFLOAT);
            case "money" -> List.of(ColumnType.MONEY);
            case "boolean", "bool" -> List.of(ColumnType.BOOLEAN);
            case "text", "name", "bpchar", "varchar", "character varying", "char varying" -> varchar(arguments);
            case "character", "char" -> {
                int length = number(arguments, 0, 1);
                yield List.of(
                        ColumnType.text("CHARACTER(" + length + ")", length).with(ColumnType.Form.PADDED));
            }
            case "citext" -> List.of(ColumnType.IGNORECASE);
            case "bytea" -> List.of(VARBINARY, BLOB);
            case "date" -> List.of(ColumnType.DATE);
            case "time", "timetz" -> List.of(ColumnType.time(digits, name.endsWith("tz")));
            case "timestamp", "timestamptz" -> List.of(ColumnType.timestamp(digits, name.endsWith("tz")));
            case "interval" -> List.of(ColumnType.INTERVAL);
            case "uuid" -> List.of(ColumnType.UUID);
            case "json", "jsonb" -> List.of(ColumnType.JSON);
            default -> null;
        };
    }

    private static List<ColumnType> mysql(String name, List<String> arguments, boolean unsigned) {
        int digits = number(arguments, 0, 0);
        return switch (name) {
            case "tinyint", "bool", "boolean" -> List.of(unsigned ? ColumnType.SMALLINT : ColumnType.TINYINT);
            case "smallint", "year" -> List.of(unsigned ? ColumnType.INTEGER : ColumnType.SMALLINT);
            case "mediumint" -> List.of(ColumnType.INTEGER);
            case "int", "integer" -> List.of(unsigned ? BIGINT : ColumnType.INTEGER);
            // Many keys are BIGINT UNSIGNED, and a key of the type NUMERIC cannot be the row number.
            case "bigint", "serial", "signed", "unsigned" -> List.of(BIGINT, ColumnType.numeric(20, 0));
            case "float" -> List.of(arguments.isEmpty() ? ColumnType.REAL : DOUBLE);
            case "double", "real" -> List.of(DOUBLE);
            case "decimal", "numeric", "dec", "fixed" -> List.of(numeric(arguments));
            case "bit" -> List.of(ColumnType.bits(number(arguments, 0, 1)));
            // MySQL does not return the padding of CHAR.
            case "char", "character", "nchar", "varchar", "nvarchar", "character varying" -> varchar(arguments);
            case "tinytext", "text", "mediumtext", "longtext" -> List.of(VARCHAR);
            case "binary", "varbinary" ->
                digits == 0
                        ? List.of(VARBINARY, BLOB)
                        : List.of(ColumnType.binary(name.toUpperCase(Locale.ROOT) + "(" + digits + ")", digits), BLOB);
            case "tinyblob", "blob", "mediumblob", "longblob" -> List.of(VARBINARY, BLOB);
            case "geometry",
                    "point",
                    "linestring",
                    "polygon",
                    "multipoint",
                    "multilinestring",
                    "multipolygon",
                    "geometrycollection",
                    "geomcollection",
                    "vector" -> List.of(VARBINARY, BLOB);
            case "date" -> List.of(ColumnType.DATE, ColumnType.timestamp(0, false));
            case "time" -> List.of(ColumnType.time(digits, false));
            case "datetime", "timestamp" -> List.of(ColumnType.timestamp(digits, name.equals("timestamp")));
            case "enum" ->
                ColumnType.enumeration(arguments) == null ? null : List.of(ColumnType.enumeration(arguments));
            case "uuid" -> List.of(ColumnType.UUID);
            case "json" -> List.of(ColumnType.JSON);
            default -> null;
        };
    }

    private SourceType readSqlite(TokenCursor in) {
        List<String> words = new ArrayList<>();
        while (in.peek().isName() && !in.peek().isIn(AFTER_SQLITE_TYPE)) {
            words.add(in.next().text().toLowerCase(Locale.ROOT));
        }
        String name = String.join(" ", words);
        return type(name, sqlite(name, in.at("(") ? arguments(in) : List.of()));
    }

    /** Follows SQLite's rules of affinity. SQLite enforces neither types nor lengths. */
    private static List<ColumnType> sqlite(String name, List<String> arguments) {
        if (name.contains("int")) {
            return List.of(BIGINT, DOUBLE, DECFLOAT);
        }
        if (name.contains("char") || name.contains("clob") || name.contains("text")) {
            return List.of(VARCHAR);
        }
        if (name.contains("blob")) {
            return List.of(VARBINARY, BLOB);
        }
        ColumnType local = ColumnType.timestamp(9, false);
        ColumnType zoned = ColumnType.timestamp(9, true);
        return switch (name) {
            case "boolean", "bool" -> List.of(ColumnType.BOOLEAN, BIGINT, DOUBLE);
            case "date" -> List.of(ColumnType.DATE, local, zoned, BIGINT, DOUBLE);
            case "datetime", "timestamp" -> List.of(local, zoned, BIGINT, DOUBLE);
            case "time" -> List.of(ColumnType.time(9, false), BIGINT, DOUBLE);
            case "numeric", "decimal", "number", "money" ->
                arguments.isEmpty() ? List.of(DOUBLE, DECFLOAT) : List.of(numeric(arguments), DOUBLE, DECFLOAT);
            default -> name.matches(".*(real|floa|doub).*") ? List.of(DOUBLE, DECFLOAT) : null;
        };
    }

    /** The candidates of a column of SQLite whose declared type says nothing about its values. */
    static List<ColumnType> anyValue() {
        return List.of(BIGINT, DOUBLE, DECFLOAT, VARCHAR, CLOB, VARBINARY, BLOB);
    }

    private static ColumnType numeric(List<String> arguments) {
        int scale = number(arguments, 1, 0);
        return ColumnType.numeric(Math.max(Math.max(1, scale), number(arguments, 0, 10)), scale);
    }

    private static List<ColumnType> varchar(List<String> arguments) {
        int length = number(arguments, 0, 0);
        return List.of(
                length == 0 || length > ColumnType.MAX_INLINE_LENGTH
                        ? VARCHAR
                        : ColumnType.text("VARCHAR(" + length + ")", length));
    }

    private static int number(List<String> arguments, int index, int otherwise) {
        return index < arguments.size() && arguments.get(index).matches("\\d{1,9}")
                ? Integer.parseInt(arguments.get(index))
                : otherwise;
    }

    /** Returns the conversion for a column that exists in the target database. The database checks the limits. */
    ColumnType existing(String typeName) {
        if (typeName.endsWith(" ARRAY")) {
            return existing(typeName.substring(0, typeName.length() - " ARRAY".length()))
                    .array();
        }
        return switch (typeName.replaceFirst("\\(.*", "")) {
            case "TINYINT", "SMALLINT", "INTEGER", "BIGINT" -> BIGINT;
            case "BOOLEAN" ->
                new ColumnType(typeName, ColumnType.Family.OTHER, (value, from) -> {
                    Object known = ColumnType.BOOLEAN.convert(value, from);
                    return known == null && dialect == DumpDialect.MYSQL
                            ? ColumnType.bits(1).convert(value, from)
                            : known;
                });
            case "NUMERIC", "DECIMAL", "DECFLOAT" ->
                new ColumnType(typeName, ColumnType.Family.OTHER, ColumnType.Form.DECIMAL, (value, from) -> {
                    Object number = DECFLOAT.convert(value, from);
                    return number == null ? ColumnType.MONEY.convert(value, from) : number;
                });
            case "BINARY", "BINARY VARYING", "BINARY LARGE OBJECT" -> BLOB;
            case "DATE" -> ColumnType.DATE;
            case "TIMESTAMP", "TIMESTAMP WITH TIME ZONE" -> ColumnType.timestamp(9, typeName.endsWith("ZONE"));
            case "INTERVAL DAY TO SECOND" -> ColumnType.INTERVAL;
            case "JSON" -> ColumnType.JSON;
            default -> CLOB;
        };
    }
}
