package org.flotilladb.junit;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import org.springframework.core.env.PropertyResolver;

/**
 * What the pool of a Spring application does to its connections. The extension replaces the pool, and the transactions of the application
 * must still behave as in production.
 *
 * @param isolation a number, or the name of a constant of {@link Connection}
 */
record PoolSettings(boolean autoCommit, boolean isReadOnly, String isolation, String schema, String initSql) {
    private static final String HIKARI = "spring.datasource.hikari.";
    /** Hibernate then leaves autocommit as it finds it, so any pool must have switched it off. */
    private static final String TRUSTS_POOL = "spring.jpa.properties.hibernate.connection.provider_disables_autocommit";

    static PoolSettings of(PropertyResolver properties) {
        return new PoolSettings(
                properties.getProperty(
                        HIKARI + "auto-commit",
                        Boolean.class,
                        !properties.getProperty(TRUSTS_POOL, Boolean.class, false)),
                properties.getProperty(HIKARI + "read-only", Boolean.class, false),
                properties.getProperty(HIKARI + "transaction-isolation", ""),
                properties.getProperty(HIKARI + "schema", ""),
                properties.getProperty(HIKARI + "connection-init-sql", ""));
    }

    /** Returns the connection, or closes it and throws. */
    Connection applyTo(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            if (!isolation.isEmpty()) {
                connection.setTransactionIsolation(level());
            }
            if (!schema.isEmpty()) {
                connection.setSchema(schema);
            }
            if (!initSql.isEmpty()) {
                statement.execute(initSql);
            }
            connection.setReadOnly(isReadOnly);
            connection.setAutoCommit(autoCommit);
            return connection;
        } catch (SQLException e) {
            connection.close();
            throw e;
        }
    }

    private int level() throws SQLException {
        try {
            return isolation.matches("\\d{1,9}")
                    ? Integer.parseInt(isolation)
                    : Connection.class
                            .getField(isolation.toUpperCase(Locale.ROOT))
                            .getInt(null);
        } catch (ReflectiveOperationException e) {
            throw new SQLException(
                    HIKARI + "transaction-isolation is " + isolation + "; write for example TRANSACTION_SERIALIZABLE.",
                    e);
        }
    }
}
