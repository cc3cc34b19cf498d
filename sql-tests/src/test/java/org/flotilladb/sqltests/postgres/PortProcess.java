package org.flotilladb.sqltests.postgres;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;

/** A process of the command line with a port for PostgreSQL's clients. */
record PortProcess(JavaProcess process, String address) implements AutoCloseable {
    static final String MAIN = "org.flotilladb.server.cli.Main";
    static final String CREATE_USER = "CREATE USER app PASSWORD 'pw'; GRANT ALTER ANY SCHEMA TO app";

    /** @param arguments they end with the option for the address of the port */
    static PortProcess start(Path directory, List<String> javaOptions, String... arguments) throws Exception {
        String address = ReservedPorts.address();
        List<String> all =
                Stream.concat(Stream.of(arguments), Stream.of(address)).toList();
        JavaProcess process = JavaProcess.start(directory, javaOptions, MAIN, all, line -> {});
        process.awaitOutput(
                line -> line.contains(" listens on ") || line.startsWith("The name of the database"), 120_000);
        return new PortProcess(process, address);
    }

    int port() {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1));
    }

    Connection connect(String database) throws SQLException {
        return DriverManager.getConnection("jdbc:postgresql://" + address + "/" + database, "app", "pw");
    }

    static void run(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    @Override
    public void close() {
        process.close();
    }
}
