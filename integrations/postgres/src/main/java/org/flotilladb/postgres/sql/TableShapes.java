package org.flotilladb.postgres.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlToken;
import org.h2.api.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tables that a session names, with their columns. {@code "orders"} also finds {@code ORDERS}, unless a
 * table has exactly that name. Used by the thread of its connection.
 */
public final class TableShapes {
    private static final int MAX_KEPT = 64;

    /**
     * @param sql its name for the database
     * @param name the same without quotes and qualifiers
     */
    record Shape(String sql, String name, List<KnownColumn> columns) {}

    final Connection connection;
    final NameRules rules;
    private final Map<List<List<String>>, Shape> kept = new HashMap<>();

    /** Whether the session has ever defined one. */
    boolean hasTemporaryTables;

    public TableShapes(Connection connection, NameRules rules) {
        this.connection = connection;
        this.rules = rules;
    }

    /** Called whenever another table may have a name, or DDL of any process may have become visible. */
    public void forget() {
        kept.clear();
    }

    List<List<String>> path(List<SqlToken> names) {
        return names.stream().map(rules::candidates).toList();
    }

    /** @param path the candidates for the name of the table, after those for its qualifiers */
    Shape find(List<List<String>> path) throws SQLException {
        Shape shape = kept.get(path);
        if (shape == null) {
            shape = search(path);
            if (kept.size() == MAX_KEPT) {
                forget();
            }
            kept.put(path, shape);
        }
        return shape;
    }

    /** Returns null if there is no such table. */
    @Nullable
    Shape findIfExists(List<List<String>> path) throws SQLException {
        try {
            return find(path);
        } catch (SQLException e) {
            if (isMissing(e)) {
                return null;
            }
            throw e;
        }
    }

    private Shape search(List<List<String>> path) throws SQLException {
        // In H2, a table of the present schema would hide a temporary one that was created in another.
        for (List<String> temporary : path.size() == 1 ? temporaryTables() : List.<List<String>>of()) {
            if (path.getFirst().contains(temporary.getLast())) {
                return read(temporary);
            }
        }
        SQLException first = null;
        List<List<String>> variants = List.of(List.of());
        for (List<String> candidates : path.subList(Math.max(0, path.size() - 3), path.size())) {
            variants = variants.stream()
                    .flatMap(before -> candidates.stream()
                            .map(name -> Stream.concat(before.stream(), Stream.of(name))
                                    .toList()))
                    .toList();
        }
        for (List<String> names : variants) {
            try {
                return read(names);
            } catch (SQLException e) {
                if (!isMissing(e)) {
                    throw e;
                }
                first = first == null ? e : first;
            }
        }
        throw Objects.requireNonNull(first);
    }

    private static boolean isMissing(SQLException e) {
        return switch (e.getErrorCode()) {
            case ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1,
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_WITH_CANDIDATES_2,
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_DATABASE_EMPTY_1,
                    ErrorCode.SCHEMA_NOT_FOUND_1 -> true;
            default -> false;
        };
    }

    private static String sql(List<String> names) {
        return names.stream().map(NameRules::quoted).collect(Collectors.joining("."));
    }

    private Shape read(List<String> names) throws SQLException {
        String sql = sql(names);
        try {
            return new Shape(sql, names.getLast(), describe("SELECT * FROM " + sql));
        } catch (SQLException e) {
            String declared = e.getErrorCode() == ErrorCode.NOT_ENOUGH_RIGHTS_FOR_1 ? declaredColumns(names) : "";
            if (declared.isEmpty()) {
                throw e;
            }
            return new Shape(sql, names.getLast(), describe("SELECT " + declared));
        }
    }

    /** A user may write a table without the right to read it. */
    private String declaredColumns(List<String> names) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(
                "SELECT COLUMN_NAME, DATA_TYPE_SQL(TABLE_SCHEMA, TABLE_NAME, 'TABLE', DTD_IDENTIFIER) FROM INFORMATION_SCHEMA.COLUMNS"
                        + " WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? AND IS_VISIBLE ORDER BY ORDINAL_POSITION")) {
            query.setString(1, names.size() > 1 ? names.get(names.size() - 2) : connection.getSchema());
            query.setString(2, names.getLast());
            StringJoiner columns = new StringJoiner(", ");
            try (ResultSet rows = query.executeQuery()) {
                while (rows.next()) {
                    columns.add("CAST(NULL AS " + rows.getString(2) + ") AS " + NameRules.quoted(rows.getString(1)));
                }
            }
            return columns.toString();
        }
    }

    /** Prepares a query, but does not run it. */
    List<KnownColumn> describe(String query) throws SQLException {
        try (PreparedStatement prepared = connection.prepareStatement(query)) {
            return KnownColumn.of(prepared.getMetaData(), rules);
        }
    }

    /** The session's own tables, with their schemas. */
    List<List<String>> temporaryTables() throws SQLException {
        List<List<String>> names = new ArrayList<>();
        if (!hasTemporaryTables) {
            return names;
        }
        try (Statement query = connection.createStatement();
                ResultSet rows = query.executeQuery(
                        "SELECT TABLE_SCHEMA, TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE TABLE_TYPE = 'LOCAL TEMPORARY'")) {
            while (rows.next()) {
                names.add(List.of(rows.getString(1), rows.getString(2)));
            }
        }
        return names;
    }

    public void dropTemporaryTables() throws SQLException {
        forget();
        for (List<String> names : temporaryTables()) {
            try (Statement drop = connection.createStatement()) {
                drop.execute("DROP TABLE IF EXISTS " + sql(names) + " CASCADE");
            }
        }
    }

    /** Runs a query of INFORMATION_SCHEMA. */
    List<String> firstColumn(String sql) throws SQLException {
        List<String> values = new ArrayList<>();
        try (Statement query = connection.createStatement();
                ResultSet rows = query.executeQuery(sql)) {
            while (rows.next()) {
                values.add(Objects.requireNonNullElse(rows.getString(1), ""));
            }
        }
        return values;
    }

    /** The stored names. */
    public Set<String> schemas() throws SQLException {
        Set<String> existing = new HashSet<>();
        try (ResultSet schemas = connection.getMetaData().getSchemas()) {
            while (schemas.next()) {
                existing.add(schemas.getString(1));
            }
        }
        return existing;
    }
}
