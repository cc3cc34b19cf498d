package org.flotilladb.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.UUID;
import org.flotilladb.Driver;
import org.flotilladb.driver.DatabaseAccess;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;

/** An empty database in memory with the user and the settings of the application, such as its MODE. It ends with its context. */
final class TestDatabase extends SimpleDriverDataSource implements AutoCloseable {
    /** A database in memory ends with its last connection. */
    private final Connection first;

    TestDatabase(Environment environment) throws SQLException {
        // Unlike the environment, a binder accepts placeholders that only production sets.
        Binder properties = Binder.get(environment);
        String url = properties.bind("spring.datasource.url", String.class).orElse("");
        setDriver(new Driver());
        setUrl(DatabaseAccess.inMemory(DatabaseAccess.accepts(url) ? url : "", "test-" + UUID.randomUUID()));
        properties.bind("spring.datasource.username", String.class).ifBound(this::setUsername);
        properties.bind("spring.datasource.password", String.class).ifBound(this::setPassword);
        first = getConnection();
    }

    @Override
    public void close() throws SQLException {
        first.close();
    }
}
