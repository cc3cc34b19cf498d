package org.flotilladb.postgres.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.flotilladb.engine.postgres.PgFunctions;
import org.flotilladb.postgres.sql.NameRules;
import org.flotilladb.postgres.sql.TableShapes;
import org.flotilladb.postgres.value.WireType;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.h2.jdbc.JdbcConnection;
import org.jspecify.annotations.Nullable;

/**
 * The catalog of one connection, as a database of H2 in memory. Queries run there as a user with only SELECT, which can neither read
 * a file nor define code. Used by the thread of its connection.
 */
public final class CatalogDatabase implements AutoCloseable {
    public static final NameRules RULES = new NameRules(NameRules.Folding.LOWER, false);

    public static final Set<String> FUNCTIONS = CatalogFunctions.METHODS.keySet();

    /** PostgreSQL's own objects have lower numbers. */
    private static final long FIRST_OID = 16_384;

    private final MemoryAccount memory;
    private final Connection owner;
    private final Connection reader;
    private final TableShapes tables;
    private @Nullable CatalogRows loaded;
    private long loadedBytes;

    public CatalogDatabase(MemoryAccount memory) throws SQLException {
        this.memory = memory;
        // Other code in this process could reach the database by its name, so the name and the passwords are random.
        String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DATABASE_TO_LOWER=TRUE";
        owner = connect(
                url + ";DB_CLOSE_ON_EXIT=FALSE;DEFAULT_NULL_ORDERING=HIGH",
                "owner",
                UUID.randomUUID().toString());
        try (Statement setup = owner.createStatement()) {
            String password = UUID.randomUUID().toString();
            setup.execute("RUNSCRIPT FROM 'classpath:/org/flotilladb/postgres/catalog/catalog.sql'");
            for (Map.Entry<String, String> function : CatalogFunctions.METHODS.entrySet()) {
                setup.execute("CREATE ALIAS " + function.getKey() + " FOR '" + CatalogFunctions.class.getName() + "."
                        + function.getValue() + "'");
            }
            setup.execute("CREATE SCHEMA flotilla");
            for (Map.Entry<String, String> function : PgFunctions.METHODS.entrySet()) {
                setup.execute("CREATE ALIAS flotilla." + function.getKey() + " DETERMINISTIC FOR '"
                        + PgFunctions.class.getName() + "." + function.getValue() + "'");
            }
            setup.execute("CREATE USER reader PASSWORD '" + password + "'; GRANT SELECT ON SCHEMA public TO reader");
            replace(
                    "pg_type",
                    WireType.all().stream().map(CatalogDatabase::typeRow).toList());
            reader = connect(url, "reader", password);
            tables = new TableShapes(reader, RULES);
        } catch (SQLException | RuntimeException e) {
            owner.close();
            throw e;
        }
    }

    private static Connection connect(String url, String user, String password) throws SQLException {
        return new JdbcConnection(url, null, user, password, false);
    }

    private static List<@Nullable Object> typeRow(WireType type) {
        int other = new WireType(type.element(), !type.isArray()).oid();
        return Arrays.asList(
                type.oid(),
                type.catalogName(),
                type.isArray() ? 0 : other,
                type.isArray() ? other : 0,
                type.isArray() ? "pg_catalog.array_in" : "");
    }

    public TableShapes tables() {
        return tables;
    }

    /** The connection for the queries of the client. */
    public Connection reader() {
        return reader;
    }

    /**
     * Shows what the session sees now. Any process may have run DDL since the last call.
     *
     * @param searchPath the schemas whose tables need no qualifier, as the client sees their names
     */
    public void refresh(Connection session, NameRules rules, String database, List<String> searchPath)
            throws SQLException {
        long beforeBytes = memory.borrowedBytes();
        CatalogRows earlier = loaded;
        CatalogRows rows = earlier == null
                ? new CatalogRows(session, rules, memory, database, Map.of(), FIRST_OID)
                : new CatalogRows(session, rules, memory, database, earlier.oids, earlier.lastOid);
        long sizeBytes = memory.borrowedBytes() - beforeBytes;
        memory.repayTo(beforeBytes);
        memory.keep(sizeBytes);
        memory.release(loadedBytes);
        loadedBytes = sizeBytes;
        // After a failure, the next call replaces all tables.
        loaded = null;
        for (Map.Entry<String, List<List<@Nullable Object>>> table : rows.tables.entrySet()) {
            if (earlier == null || !table.getValue().equals(earlier.tables.get(table.getKey()))) {
                replace(table.getKey(), table.getValue());
            }
        }
        replace(
                "port_path",
                searchPath.stream()
                        .map(name -> Collections.<@Nullable Object>singletonList(name))
                        .toList());
        loaded = rows;
    }

    private void replace(String table, List<List<@Nullable Object>> rows) throws SQLException {
        int columns;
        try (Statement statement = owner.createStatement()) {
            statement.execute("TRUNCATE TABLE " + table);
            columns = statement.executeQuery("TABLE " + table).getMetaData().getColumnCount();
        }
        int given = rows.isEmpty() ? columns : rows.get(0).size();
        String values = ", ?".repeat(given - 1) + ", DEFAULT".repeat(columns - given);
        try (PreparedStatement insert = owner.prepareStatement("INSERT INTO " + table + " VALUES (?" + values + ")")) {
            for (List<@Nullable Object> row : rows) {
                for (int i = 0; i < given; i++) {
                    insert.setObject(i + 1, row.get(i));
                }
                insert.executeUpdate();
            }
        }
    }

    @Override
    public void close() throws SQLException {
        try (owner) {
            reader.close();
        }
    }
}
