package org.flotilladb.server.cli.transfer.load;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.SqlTokens;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;

/**
 * Compares the values that a file has for generated columns with those that the table will compute. An INSERT cannot store the former, so a row
 * with another value would lose it. Used by one thread at a time.
 */
final class ComputedColumns {
    private static final String DEFINITIONS = """
            SELECT COLUMN_NAME, DATA_TYPE_SQL(TABLE_SCHEMA, TABLE_NAME, 'TABLE', DTD_IDENTIFIER), GENERATION_EXPRESSION, COLUMN_DEFAULT,
                QUOTE_IDENT(COLUMN_NAME)
            FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?""";

    private record Definition(String typeSql, String expression, String defaultSql, String nameSql) {}

    /**
     * @param inputs the positions in a row of the computed value, and of those that its expression uses
     * @param values one row of VALUES, with a parameter for its number and for each input
     * @param rest the query after these rows
     */
    private record Comparison(String column, List<Integer> inputs, String values, String rest) {}

    private final Connection connection;
    private final List<Comparison> comparisons = new ArrayList<>();

    /** @param columns those of the values of each row */
    ComputedColumns(Connection connection, TableName table, List<TableColumn> columns) throws SQLException {
        this.connection = connection;
        if (columns.stream().anyMatch(TableColumn::isComputed)) {
            Map<String, Definition> definitions = definitions(table);
            List<String> names = columns.stream().map(TableColumn::name).toList();
            columns.stream()
                    .filter(TableColumn::isComputed)
                    .forEach(column -> comparisons.add(comparison(column.name(), names, definitions)));
        }
    }

    private Map<String, Definition> definitions(TableName table) throws SQLException {
        Map<String, Definition> definitions = new HashMap<>();
        try (PreparedStatement query = connection.prepareStatement(DEFINITIONS)) {
            query.setString(1, table.schema());
            query.setString(2, table.name());
            try (ResultSet row = query.executeQuery()) {
                while (row.next()) {
                    definitions.put(
                            row.getString(1),
                            new Definition(row.getString(2), row.getString(3), row.getString(4), row.getString(5)));
                }
            }
        }
        return definitions;
    }

    private static Comparison comparison(String column, List<String> inFile, Map<String, Definition> definitions) {
        Definition own = definitions.get(column);
        List<String> used = new ArrayList<>(List.of(column));
        definitions.keySet().stream()
                .filter(name -> !name.equals(column) && mentions(own.expression, definitions.get(name).nameSql))
                .forEach(used::add);
        String values = used.stream()
                .map(name -> "CAST(" + (inFile.contains(name) ? "?" : definitions.get(name).defaultSql) + " AS "
                        + definitions.get(name).typeSql + ")")
                .collect(Collectors.joining(", ", "(CAST(? AS INTEGER), ", ")"));
        String rest = used.stream().map(SqlNames::quoted).collect(Collectors.joining(", ", ") t(\"#\", ", ")"))
                + " WHERE " + SqlNames.quoted(column) + " IS DISTINCT FROM CAST((" + own.expression + ") AS "
                + own.typeSql + ")";
        return new Comparison(
                column, used.stream().map(inFile::indexOf).filter(i -> i >= 0).toList(), values, rest);
    }

    private static boolean mentions(String expression, String nameSql) {
        return SqlTokens.statements(expression).stream()
                .flatMap(List::stream)
                .anyMatch(token -> expression.startsWith(nameSql, token.start()));
    }

    /** Returns the batch, in which each row with another value is rejected. An empty field asks for the computed value. */
    List<ConvertedRows.Row> check(List<ConvertedRows.Row> batch) throws SQLException {
        List<ConvertedRows.Row> checked = new ArrayList<>(batch);
        for (Comparison comparison : comparisons) {
            int[] rows = IntStream.range(0, checked.size())
                    .filter(i -> checked.get(i).rejection() == null
                            && checked.get(i).values()[comparison.inputs.getFirst()] != null)
                    .toArray();
            int step = JobInserts.rowsPerStatement(comparison.inputs.size() + 1);
            for (int from = 0; from < rows.length; from += step) {
                compare(comparison, checked, Arrays.copyOfRange(rows, from, Math.min(rows.length, from + step)));
            }
        }
        return checked;
    }

    private void compare(Comparison comparison, List<ConvertedRows.Row> batch, int... rows) throws SQLException {
        String sql = new JobInserts.Insert("SELECT \"#\" FROM (", comparison.values).sql(rows.length) + comparison.rest;
        try (PreparedStatement query = connection.prepareStatement(sql)) {
            int parameter = 0;
            for (int row : rows) {
                query.setInt(++parameter, row);
                for (int input : comparison.inputs) {
                    query.setObject(++parameter, batch.get(row).values()[input]);
                }
            }
            try (ResultSet differing = query.executeQuery()) {
                while (differing.next()) {
                    reject(batch, differing.getInt(1), comparison, "the table computes another value");
                }
            }
        } catch (SQLException e) {
            if (!String.valueOf(e.getSQLState()).matches("22.*|90.*")) {
                throw e;
            }
            for (int row : rows) {
                if (rows.length > 1) {
                    compare(comparison, batch, row);
                } else {
                    reject(batch, row, comparison, "its value cannot be checked: " + ImportJob.message(e));
                }
            }
        }
    }

    private static void reject(List<ConvertedRows.Row> batch, int row, Comparison comparison, String cause) {
        batch.set(row, batch.get(row).rejected(comparison.column, cause + " (--skip-column takes that of the table)"));
    }
}
