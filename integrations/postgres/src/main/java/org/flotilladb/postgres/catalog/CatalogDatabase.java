package org.flotilladb.postgres.catalog;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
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

    private final MemoryAccount memory;
    private final Connection owner;
    private final Connection reader;
    private final TableShapes tables;
    private @Nullable CatalogRows loaded;
    private boolean isComplete;
    private long loadedBytes;

    public CatalogDatabase(MemoryAccount memory) throws SQLException {
        this.memory = memory;
        // Other code in this process could reach the database by its name, so the name and the passwords are random.
        String url = "jdbc:h2:mem:" + UUID.randomUUID() + ";DATABASE_TO_LOWER=TRUE";
        owner = connect(
                url + ";DB_CLOSE_ON_EXIT=FALSE;BUILTIN_ALIAS_OVERRIDE=TRUE;DEFAULT_NULL_ORDERING=HIGH",
                "owner",
                UUID.randomUUID().toString());
        try (Statement setup = owner.createStatement()) {
            String password = UUID.randomUUID().toString();
            for (Map.Entry<String, String> function : CatalogFunctions.METHODS.entrySet()) {
                setup.execute("CREATE ALIAS " + function.getKey() + " FOR '" + CatalogFunctions.class.getName() + "."
                        + function.getValue() + "'");
            }
            setup.execute("CREATE SCHEMA flotilla");
            for (Map.Entry<String, String> function : PgFunctions.METHODS.entrySet()) {
                Class<?> owning = function.getValue().equals("flag") ? CatalogFunctions.class : PgFunctions.class;
                setup.execute("CREATE ALIAS flotilla." + function.getKey() + " FOR '" + owning.getName() + "."
                        + function.getValue() + "'");
            }
            setup.execute("RUNSCRIPT FROM 'classpath:/org/flotilladb/postgres/catalog/catalog.sql'");
            setup.execute("CREATE USER reader PASSWORD '" + password + "'");
            setup.execute("GRANT SELECT ON SCHEMA public TO reader; GRANT SELECT ON SCHEMA standard TO reader");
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
        String name = type.catalogName();
        return Arrays.asList(
                type.oid(),
                name,
                type.isArray() ? 0 : other,
                type.isArray() ? other : 0,
                type.isArray() ? "array_in" : name + (name.matches("bool|.*\\d|text|.*char|bytea") ? "in" : "_in"),
                CatalogRows.collation(type));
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
        CatalogRows earlier = isComplete ? loaded : null;
        CatalogRows rows = new CatalogRows(session, rules, memory, database, searchPath, loaded);
        long sizeBytes = memory.borrowedBytes() - beforeBytes;
        memory.repayTo(beforeBytes);
        memory.keep(sizeBytes);
        memory.release(loadedBytes);
        loadedBytes = sizeBytes;
        // After a failure, the next call replaces all tables.
        loaded = rows;
        isComplete = false;
        for (Map.Entry<String, List<List<@Nullable Object>>> table : rows.tables.entrySet()) {
            if (earlier == null || !table.getValue().equals(earlier.tables.get(table.getKey()))) {
                replace(table.getKey(), table.getValue());
            }
        }
        isComplete = true;
    }

    /** Runs a query of {@link #reader}, and returns an upper limit for the memory of its result. */
    public long execute(PreparedStatement query, CatalogLimits limits) throws SQLException {
        return loaded == null
                ? limits.execute(query)
                : ScopedValue.where(CatalogFunctions.ROWS, loaded).call(() -> limits.execute(query));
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
