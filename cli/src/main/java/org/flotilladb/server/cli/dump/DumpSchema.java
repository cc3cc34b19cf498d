package org.flotilladb.server.cli.dump;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.dump.syntax.DumpReader;
import org.flotilladb.server.cli.dump.syntax.DumpToken;
import org.flotilladb.server.cli.dump.syntax.TokenCursor;

/** The objects that exist at the end of a dump, under their names in the target database. Used by one thread. */
final class DumpSchema {
    final DumpDialect dialect;
    final TargetDatabase target;
    final TypeTranslator types;
    final LoadReport report = new LoadReport();

    final Map<String, Long> schemaLines = new LinkedHashMap<>();
    final Map<ObjectName, DumpTable> tables = new LinkedHashMap<>();
    final Map<ObjectName, DumpView> views = new LinkedHashMap<>();
    final Map<ObjectName, DumpSequence> sequences = new LinkedHashMap<>();
    /** The names of the functions that the dump defines, in upper case. */
    final Set<String> functions = new HashSet<>();

    /** The collations of SQLite and PostgreSQL under which different strings are equal, in lower case. */
    final Set<String> looseCollations = new HashSet<>(Set.of("nocase", "rtrim"));
    /** The objects of the target database that the dump drops, with the line. */
    final Map<ObjectName, Long> dropLines = new LinkedHashMap<>();
    /** TABLE, VIEW or SEQUENCE for each object that the target database had before the load. */
    final Map<ObjectName, String> existing;

    /** The time zone of the statement that is being read. */
    String timeZone;

    /** The schema of the dump that becomes the default schema. For MySQL it is the first database. */
    private String mainSchema;

    private String currentSchema;

    /** @param scope the schema of the names in the query that have none */
    record DumpView(ObjectName name, List<String> columns, List<DumpToken> query, String scope, long line) {}

    /** A sequence, or the counter of an identity column. */
    static final class DumpSequence {
        final long line;
        /** The options as SQL, or null if the dump does not create the sequence. */
        String options;

        BigInteger increment = BigInteger.ONE;
        BigInteger nextValue;
        /** The identity column that replaces the sequence, or null. */
        DumpColumn column;

        DumpSequence(long line) {
            this.line = line;
        }
    }

    DumpSchema(DumpDialect dialect, TargetDatabase target) {
        this.dialect = dialect;
        this.target = target;
        types = new TypeTranslator(dialect);
        existing = target.objects();
        currentSchema = target.defaultSchema();
        mainSchema = switch (dialect) {
            case POSTGRESQL -> "public";
            case SQLITE -> "main";
            case MYSQL -> null;
        };
    }

    /** Returns the name as the source database stores it. */
    String spelling(DumpToken name) {
        boolean folded = dialect == DumpDialect.POSTGRESQL && name.kind() == DumpToken.Kind.WORD;
        return folded ? name.text().toLowerCase(Locale.ROOT) : name.text();
    }

    String name(DumpToken name) {
        return target.fold(spelling(name));
    }

    List<String> names(TokenCursor list) {
        return list.items().stream().map(item -> name(item.name())).toList();
    }

    boolean isMainSchema(String spelling) {
        return spelling.equals(mainSchema);
    }

    String schema(String spelling) {
        if (mainSchema == null) {
            mainSchema = spelling;
        }
        return isMainSchema(spelling) ? target.defaultSchema() : target.fold(spelling);
    }

    String currentSchema() {
        return currentSchema;
    }

    /** Sets the schema of names without one. An empty text or a variable selects the default schema. */
    void use(String spelling) {
        currentSchema = spelling.isEmpty() || spelling.startsWith("$") ? target.defaultSchema() : schema(spelling);
    }

    ObjectName objectName(List<DumpToken> path) {
        int last = path.size() - 1;
        return new ObjectName(last == 0 ? currentSchema : schema(spelling(path.get(last - 1))), name(path.get(last)));
    }

    /** Reads a name in a string, as {@code nextval} and {@code setval} of PostgreSQL take it, or a plain name. */
    List<DumpToken> sequencePath(TokenCursor in) {
        while (in.at("(")) {
            in.next();
        }
        if (!in.peek().isString()) {
            return in.path();
        }
        // The first word keeps the reader from treating a name such as "start" as a statement.
        byte[] text = ("name " + in.peek().text() + ";").getBytes(StandardCharsets.UTF_8);
        try {
            TokenCursor name = new DumpReader(new ByteArrayInputStream(text), dialect)
                    .next()
                    .cursor();
            name.next();
            return name.path();
        } catch (DumpException e) {
            throw in.unexpected("the name of a sequence");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a table of the dump or of the target database, or null. */
    DumpTable findTable(ObjectName name, long line) {
        DumpTable table = tables.get(name);
        if (table == null && "TABLE".equals(existing.get(name)) && !dropLines.containsKey(name)) {
            table = target.describe(name, line, types, dialect);
            tables.put(name, table);
        }
        return table;
    }

    DumpTable table(ObjectName name, long line) {
        DumpTable table = findTable(name, line);
        if (table == null) {
            throw new DumpException(
                    line, "the table " + name + " is neither in the dump nor in the database; create it first");
        }
        return table;
    }

    /** The tables that store rows. */
    List<DumpTable> storedTables() {
        return tables.values().stream()
                .filter(table -> table.partitionOf == null)
                .toList();
    }

    static DumpException caseConflict(long line, String name) {
        return new DumpException(
                line,
                "the name " + name + " is defined twice; if the two differ in case, rename one, or load the dump into a"
                        + " new database with ;DATABASE_TO_UPPER=FALSE in its URL");
    }
}
