package org.flotilladb.server.cli.shell;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.shell.output.TextListing;

/** The answers to {@code \d} and its relatives, for one pattern of names. Used by one thread. */
public final class CatalogListings {
    private final CatalogReader catalog;
    private final String patternText;
    private final NamePattern pattern;

    /** @param pattern empty for all objects of users */
    public CatalogListings(Connection connection, String pattern) throws SQLException {
        this.catalog = new CatalogReader(connection);
        this.patternText = pattern;
        this.pattern = NamePattern.of(pattern);
    }

    /** Describes each object that matches. Without a pattern it lists all objects. */
    public List<TextListing> describe() throws SQLException {
        if (patternText.isEmpty()) {
            return List.of(list(object -> true));
        }
        if (matching(object -> true).isEmpty()) {
            TextListing indexes = indexes();
            if (!indexes.rows().isEmpty()) {
                return List.of(indexes);
            }
        }
        List<TextListing> descriptions = new ArrayList<>();
        for (CatalogObject object : existing()) {
            descriptions.add(
                    object.isSequence() ? sequences(List.of(object)) : new TableDescription(catalog, object).listing());
        }
        return descriptions;
    }

    public TextListing tables() throws SQLException {
        return list(CatalogObject::isTable);
    }

    public TextListing views() throws SQLException {
        return list(CatalogObject::isView);
    }

    public TextListing tablesAndViews() throws SQLException {
        return list(object -> !object.isSequence());
    }

    private TextListing list(Predicate<CatalogObject> kind) throws SQLException {
        return new TextListing(
                List.of("Schema", "Name", "Type", "Comment"),
                matching(kind).stream()
                        .map(object -> List.of(object.schema(), object.name(), object.type(), object.comment()))
                        .toList());
    }

    private List<CatalogObject> matching(Predicate<CatalogObject> kind) throws SQLException {
        return catalog.objects().stream().filter(kind).filter(pattern::matches).toList();
    }

    private List<CatalogObject> existing() throws SQLException {
        List<CatalogObject> objects = matching(object -> true);
        if (objects.isEmpty()) {
            throw new CliException("there is no table, view or sequence " + patternText + "; \\d lists them");
        }
        return objects;
    }

    /** The pattern may name the index or its table. */
    public TextListing indexes() throws SQLException {
        NamePattern anyName =
                new NamePattern(pattern.schema(), NamePattern.of("").name());
        List<List<String>> rows = new ArrayList<>();
        for (CatalogObject table : catalog.objects()) {
            if (table.isTable() && anyName.matches(table)) {
                for (TableDescription.TableIndex index : new TableDescription(catalog, table).indexes()) {
                    if (pattern.matchesName(table.name()) || pattern.matchesName(index.name())) {
                        rows.add(List.of(table.schema(), index.name(), table.name(), index.definition()));
                    }
                }
            }
        }
        return new TextListing(List.of("Schema", "Name", "Table", "Definition"), rows);
    }

    public TextListing sequences() throws SQLException {
        return sequences(matching(CatalogObject::isSequence));
    }

    private TextListing sequences(List<CatalogObject> sequences) throws SQLException {
        List<List<String>> rows = new ArrayList<>();
        for (CatalogObject sequence : sequences) {
            rows.addAll(catalog.query(
                    "SELECT SEQUENCE_SCHEMA, SEQUENCE_NAME, DATA_TYPE, START_VALUE, INCREMENT, CYCLE_OPTION"
                            + " FROM INFORMATION_SCHEMA.SEQUENCES WHERE SEQUENCE_SCHEMA = ? AND SEQUENCE_NAME = ?",
                    sequence.schema(),
                    sequence.name()));
        }
        return new TextListing(List.of("Schema", "Name", "Type", "Start", "Increment", "Cycles"), rows);
    }

    public TextListing functions() throws SQLException {
        catalog.requireH2("their functions");
        List<List<String>> rows = catalog.query("""
                SELECT ROUTINE_SCHEMA, ROUTINE_NAME, LOWER(ROUTINE_TYPE), DATA_TYPE,
                    (SELECT LISTAGG(DATA_TYPE, ', ') WITHIN GROUP (ORDER BY ORDINAL_POSITION) FROM INFORMATION_SCHEMA.PARAMETERS P
                        WHERE P.SPECIFIC_SCHEMA = R.SPECIFIC_SCHEMA AND P.SPECIFIC_NAME = R.SPECIFIC_NAME)
                FROM INFORMATION_SCHEMA.ROUTINES R ORDER BY ROUTINE_SCHEMA, SPECIFIC_NAME""");
        return new TextListing(
                List.of("Schema", "Name", "Type", "Result", "Arguments"),
                rows.stream()
                        .filter(row -> pattern.matches(new CatalogObject(row.get(0), row.get(1), row.get(2), "")))
                        .toList());
    }

    public TextListing schemas() throws SQLException {
        return named(
                catalog.schemas().stream()
                        .filter(schema -> !patternText.isEmpty() || !CatalogReader.isSystemSchema(schema))
                        .map(List::of)
                        .toList(),
                "Name");
    }

    public TextListing users() throws SQLException {
        catalog.requireH2("their users");
        return named(catalog.query("""
                SELECT N, K, (SELECT LISTAGG(GRANTEDROLE, ', ') WITHIN GROUP (ORDER BY GRANTEDROLE)
                    FROM INFORMATION_SCHEMA.RIGHTS WHERE GRANTEE = N)
                FROM (SELECT USER_NAME N, CASE WHEN IS_ADMIN THEN 'administrator' ELSE 'user' END K
                        FROM INFORMATION_SCHEMA.USERS
                    UNION ALL SELECT ROLE_NAME, 'role' FROM INFORMATION_SCHEMA.ROLES WHERE UPPER(ROLE_NAME) <> 'PUBLIC')
                ORDER BY N"""), "Name", "Type", "Roles");
    }

    /** Without the right to read FLOTILLA.DATABASES, the list has only the current database. */
    public TextListing databases() throws SQLException {
        if (catalog.isFlotilla()) {
            try {
                return named(catalog.query("SELECT DATABASE_NAME FROM FLOTILLA.DATABASES"), "Name");
            } catch (SQLException e) {
                if (!CatalogReader.lacksRight(e)) {
                    throw e;
                }
            }
        }
        return named(CatalogReader.rows(catalog.meta().getCatalogs(), "TABLE_CAT"), "Name");
    }

    private TextListing named(List<List<String>> rows, String... labels) {
        return new TextListing(
                List.of(labels),
                rows.stream().filter(row -> pattern.matchesName(row.get(0))).toList());
    }

    /** Returns the statements that create the objects. */
    public List<String> definitions() throws SQLException {
        return SchemaScript.of(catalog, patternText.isEmpty() ? List.of() : existing());
    }
}
