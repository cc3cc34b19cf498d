package org.flotilladb.server.cli.dump;

import java.math.BigInteger;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.SQLIntegrityConstraintViolationException;
import java.sql.SQLTimeoutException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.SqlNames;
import org.flotilladb.server.cli.dump.TypeTranslator.SourceType;
import org.flotilladb.server.cli.dump.syntax.DumpDialect;
import org.flotilladb.server.cli.dump.syntax.DumpException;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;

/** The database that receives a dump: its rules for names, its existing objects, and its errors. Used by one thread. */
final class TargetDatabase {
    private static final Pattern PLAIN_NAME = Pattern.compile("[\\p{L}_][\\p{L}\\p{N}_$]*");
    /** The classes of SQLStates that reject a definition itself. Other errors, such as a timeout, end the load. */
    private static final Pattern REJECTION = Pattern.compile("(0A|2[123]|42|90|HYC).*");
    /** The errors among them that mean missing rights, a closed or read-only database, or a lack of memory. */
    private static final Pattern FAILURE = Pattern.compile("900(28|31|40|67|96|97|98)|901(08|21)");

    private final Connection connection;
    private final SqlNames names;
    private final String defaultSchema;
    private String timeZone;

    TargetDatabase(Connection connection) throws SQLException {
        this.connection = connection;
        names = new SqlNames(connection);
        defaultSchema = connection.getSchema();
        connection.setAutoCommit(true);
    }

    Connection connection() {
        return connection;
    }

    String defaultSchema() {
        return defaultSchema;
    }

    /** Returns the spelling that a query finds without quotes. A name that always needs quotes stays as it is. */
    String fold(String name) {
        return PLAIN_NAME.matcher(name).matches() ? names.folded(name) : name;
    }

    /** The zone of the session in the words of the dump; null before the first {@link #useTimeZone}. */
    String timeZone() {
        return timeZone;
    }

    void useTimeZone(String zone, long line) {
        if (!zone.equals(timeZone)) {
            require(
                    "SET TIME ZONE " + (zone.matches("(?i)SYSTEM|LOCAL|DEFAULT") ? "LOCAL" : ColumnType.toSql(zone)),
                    line);
            timeZone = zone;
        }
    }

    /** Runs a statement that the load needs, and returns its update count. */
    long require(String sql, long line) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            return statement.getLargeUpdateCount();
        } catch (SQLException e) {
            throw failure(e, line);
        }
    }

    /** Runs a statement that the load can do without. Returns the error that rejected it, or null. */
    SQLException attempt(String sql, long line) {
        return attempt(sql, line, () -> {});
    }

    /** @param found runs if the statement returns a row */
    SQLException attempt(String sql, long line, Runnable found) {
        try (Statement statement = connection.createStatement()) {
            if (statement.execute(sql) && statement.getResultSet().next()) {
                found.run();
            }
            return null;
        } catch (SQLException e) {
            return rejection(e, line);
        }
    }

    /** Inserts one row without a job. */
    List<RefusedRow> insert(String sql, Object[] row) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < row.length; i++) {
                statement.setObject(i + 1, row[i]);
            }
            statement.execute();
            return List.of();
        } catch (SQLIntegrityConstraintViolationException e) {
            return List.of(new RefusedRow(0, e));
        }
    }

    /** Like {@link #attempt}, for a query whose rows are dropped. Also returns a timeout. */
    SQLException readAll(String sql, int timeoutSeconds, long line) {
        try (Statement statement = connection.createStatement()) {
            statement.setQueryTimeout(timeoutSeconds);
            try (ResultSet rows = statement.executeQuery(sql)) {
                while (rows.next()) {
                    // A lazy result computes its rows here.
                }
            } finally {
                // H2 keeps the timeout for the session.
                statement.setQueryTimeout(0);
            }
            return null;
        } catch (SQLTimeoutException e) {
            return e;
        } catch (SQLException e) {
            // H2 reports some errors of arithmetic as general ones.
            return "HY000".equals(e.getSQLState()) ? e : rejection(e, line);
        }
    }

    private static SQLException rejection(SQLException e, long line) {
        String state = String.valueOf(e.getSQLState());
        if (!REJECTION.matcher(state).matches() || FAILURE.matcher(state).matches()) {
            throw failure(e, line);
        }
        return e;
    }

    static DumpException failure(SQLException e, long line) {
        return new DumpException(line, ErrorFormatter.of(e));
    }

    List<String[]> query(String sql, long line, String... parameters) {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setString(i + 1, parameters[i]);
            }
            List<String[]> rows = new ArrayList<>();
            try (ResultSet result = statement.executeQuery()) {
                while (result.next()) {
                    String[] row = new String[result.getMetaData().getColumnCount()];
                    for (int i = 0; i < row.length; i++) {
                        row[i] = result.getString(i + 1);
                    }
                    rows.add(row);
                }
            }
            return rows;
        } catch (SQLException e) {
            throw failure(e, line);
        }
    }

    List<String> schemas() {
        return query("SELECT SCHEMA_NAME FROM INFORMATION_SCHEMA.SCHEMATA", 1).stream()
                .map(row -> row[0])
                .toList();
    }

    /** Returns TABLE, VIEW or SEQUENCE for each object that exists. */
    Map<ObjectName, String> objects() {
        Map<ObjectName, String> objects = new HashMap<>();
        String sql = "SELECT TABLE_SCHEMA, TABLE_NAME, CASE TABLE_TYPE WHEN 'VIEW' THEN 'VIEW' ELSE 'TABLE' END"
                + " FROM INFORMATION_SCHEMA.TABLES UNION ALL"
                + " SELECT SEQUENCE_SCHEMA, SEQUENCE_NAME, 'SEQUENCE' FROM INFORMATION_SCHEMA.SEQUENCES";
        query(sql, 1).forEach(row -> objects.put(new ObjectName(row[0], row[1]), row[2]));
        return objects;
    }

    /** Returns a CREATE TABLE with the types and the unique keys of an existing table. */
    String outline(ObjectName name, long line) {
        String ofTable = " WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";
        List<String> elements = new ArrayList<>();
        String columns = "SELECT COLUMN_NAME, DATA_TYPE_SQL(TABLE_SCHEMA, TABLE_NAME, 'TABLE', DTD_IDENTIFIER)"
                + " FROM INFORMATION_SCHEMA.COLUMNS" + ofTable;
        query(columns, line, name.schema(), name.name())
                .forEach(row -> elements.add(SqlNames.quoted(row[0]) + " " + row[1]));
        String keys =
                "SELECT CONSTRAINT_TYPE, LISTAGG(QUOTE_IDENT(COLUMN_NAME)) WITHIN GROUP (ORDER BY ORDINAL_POSITION)"
                        + " FROM (SELECT * FROM INFORMATION_SCHEMA.TABLE_CONSTRAINTS" + ofTable + ") c"
                        + " JOIN INFORMATION_SCHEMA.KEY_COLUMN_USAGE USING (CONSTRAINT_SCHEMA, CONSTRAINT_NAME)"
                        + " WHERE CONSTRAINT_TYPE <> 'FOREIGN KEY' GROUP BY c.CONSTRAINT_NAME, CONSTRAINT_TYPE";
        query(keys, line, name.schema(), name.name()).forEach(row -> elements.add(row[0] + " (" + row[1] + ")"));
        return "CREATE TABLE " + name.sql() + " (" + String.join(", ", elements) + ")";
    }

    /** Describes an existing table, for a dump that has only its rows. */
    DumpTable describe(ObjectName name, long line, TypeTranslator types, DumpDialect dialect) {
        DumpTable table = new DumpTable(name, line, 0);
        try (Statement statement = connection.createStatement();
                ResultSet none = statement.executeQuery("SELECT * FROM " + name.sql() + " WHERE FALSE")) {
            ResultSetMetaData columns = none.getMetaData();
            for (int i = 1; i <= columns.getColumnCount(); i++) {
                String typeName = columns.getColumnTypeName(i);
                SourceType type = new SourceType(typeName, List.of(types.existing(typeName)), true, List.of());
                table.columns.put(
                        columns.getColumnName(i), new DumpColumn(columns.getColumnName(i), line, type, dialect));
            }
            for (TableColumn each : TableColumn.of(connection, new TableName(name.schema(), name.name()))) {
                if (table.columns.containsKey(each.name())) {
                    table.columns.get(each.name()).existing = each;
                }
            }
            try (ResultSet key = connection.getMetaData().getPrimaryKeys(null, name.schema(), name.name())) {
                table.hasExistingKey = key.next();
            }
        } catch (SQLException e) {
            throw failure(e, line);
        }
        String sql = "SELECT COLUMN_NAME, IS_GENERATED, IDENTITY_GENERATION, IDENTITY_BASE, IDENTITY_INCREMENT"
                + " FROM INFORMATION_SCHEMA.COLUMNS WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";
        for (String[] row : query(sql, line, name.schema(), name.name())) {
            DumpColumn column = table.columns.get(row[0]);
            if (column != null) {
                column.computed = row[1].equals("ALWAYS");
                column.generated = column.computed ? List.of() : null;
                column.identity = row[2];
                column.nextValue = row[3] == null ? null : new BigInteger(row[3]);
                column.identityOptions = row[4] == null ? "" : " INCREMENT BY " + row[4];
            }
        }
        return table;
    }
}
