package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import liquibase.Liquibase;
import liquibase.database.Database;
import liquibase.database.DatabaseFactory;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.DirectoryResourceAccessor;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.flywaydb.core.Flyway;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Three instances with node: URLs start at once and migrate, while leaders move, Regions split and instances pause.
 * {@code flotilla.rounds} is the number of new clusters for each tool.
 */
@Tag("migrations")
@EnabledOnOs(OS.LINUX)
class MigrationRaceTest {
    private static final int ROUNDS = Integer.getInteger("flotilla.rounds", 10);
    private static final long SEED = Long.getLong("flotilla.seed", 1);
    private static final int TABLES = 100;
    private static final int MAX_PAUSE_MS = 10_000;
    private static final long TIMEOUT_MS = 600_000;

    enum MigrationTool {
        FLYWAY,
        LIQUIBASE
    }

    @TempDir
    private Path folder;

    private final List<JavaProcess> instances = new ArrayList<>();

    @AfterEach
    void killAll() {
        instances.forEach(JavaProcess::close);
        instances.clear();
    }

    @ParameterizedTest
    @EnumSource
    @Timeout(3600)
    void eachMigrationRunsOnceAndAllInstancesStart(MigrationTool tool) throws Exception {
        writeMigrations();
        for (int round = 0; round < ROUNDS; round++) {
            race(tool, round);
            killAll();
        }
    }

    /** A second run of any statement fails, or changes the price. */
    private void writeMigrations() throws IOException {
        StringBuilder tables = new StringBuilder("CREATE TABLE prices (amount BIGINT) AS VALUES 5;\n");
        StringBuilder rows = new StringBuilder("UPDATE prices SET amount = amount * 100;\n");
        for (int i = 0; i < TABLES; i++) {
            tables.append(
                    "CREATE TABLE t# (id INT PRIMARY KEY, name VARCHAR(50));\nCREATE INDEX t#_name ON t# (name);\n"
                            .replace("#", "" + i));
            rows.append("INSERT INTO t" + i + " SELECT x, 'row ' || x FROM SYSTEM_RANGE(1, 10);\nCOMMIT;\n");
        }
        List<String> scripts = List.of(tables.toString(), rows.toString(), "UPDATE prices SET amount = amount + 1;\n");
        Path directory = Files.createDirectories(folder.resolve("sql"));
        StringBuilder changes = new StringBuilder("--liquibase formatted sql\n");
        for (int i = 0; i < scripts.size(); i++) {
            Files.writeString(directory.resolve("V" + (i + 1) + "__step.sql"), scripts.get(i));
            changes.append("--changeset harbor:" + i + "\n").append(scripts.get(i));
        }
        Files.writeString(folder.resolve("changes.sql"), changes);
    }

    private void race(MigrationTool tool, int round) throws Exception {
        List<String> addresses = ReservedPorts.addresses(3);
        for (String address : addresses) {
            String url = "jdbc:flotilla:node:" + folder.resolve("data" + round + "-" + instances.size()) + ";LISTEN="
                    + address + ";PEERS=" + String.join(",", addresses) + ";START_TIMEOUT_MS=" + TIMEOUT_MS;
            instances.add(JavaProcess.start(
                    folder,
                    JavaProcess.usualOptionsAnd("-Dliquibase.changelogLockPollRate=1"),
                    MigratingInstance.class.getName(),
                    List.of(tool.name(), url, folder.toString()),
                    line -> {}));
        }
        instances.get(0).awaitOutput("connected"::equals, TIMEOUT_MS);
        Random random = new Random(SEED + round);
        int disturbances = 0;
        try (Connection admin =
                DriverManager.getConnection("jdbc:flotilla://" + String.join(",", addresses) + "/main")) {
            for (long deadlineNs = System.nanoTime() + TIMEOUT_MS * 1_000_000;
                    instances.stream().anyMatch(each -> outcome(each) == null);
                    disturbances++) {
                assertTrue(System.nanoTime() - deadlineNs < 0, instances::toString);
                disturb(admin, tool, addresses, random, disturbances);
            }
            String context = tool + ", seed " + (SEED + round) + ": " + instances;
            assertEquals(
                    List.of("started", "started", "started"),
                    instances.stream().map(MigrationRaceTest::outcome).toList(),
                    context);
            assertEquals("501", value(admin, "SELECT amount FROM prices"), context);
            assertEquals("10", value(admin, "SELECT COUNT(*) FROM t" + (TABLES - 1)), context);
            System.out.println(tool + ", round " + round + ": " + disturbances + " disturbances, "
                    + value(admin, "SELECT COUNT(*) FROM FLOTILLA.REGIONS") + " Regions");
        }
    }

    /** Null while the instance migrates. */
    private static String outcome(JavaProcess instance) {
        return instance.output().stream()
                .filter(line -> line.equals("started") || line.startsWith("failed"))
                .findFirst()
                .orElse(instance.isAlive() ? null : "ended");
    }

    private void disturb(Connection admin, MigrationTool tool, List<String> addresses, Random random, int number)
            throws InterruptedException {
        String lockTable = tool == MigrationTool.FLYWAY ? "flyway_schema_history" : "DATABASECHANGELOGLOCK";
        int node = random.nextInt(addresses.size());
        if (number % 8 == 7) {
            instances.get(node).signal("STOP");
            Thread.sleep(random.nextInt(MAX_PAUSE_MS));
            instances.get(node).signal("CONT");
        }
        // The length of a fault, and the time between two, are the input of this test.
        Thread.sleep(300 + random.nextInt(500));
        try {
            value(
                    admin,
                    switch (random.nextInt(3)) {
                        case 0 -> "CALL FLOTILLA_SPLIT('" + lockTable + "', " + (random.nextInt(6) - 2) + ")";
                        case 1 -> "CALL FLOTILLA_SPLIT('T" + random.nextInt(TABLES / 4) + "', 5)";
                        default ->
                            "SELECT FLOTILLA_TRANSFER_LEADER(REGION_ID, '" + addresses.get(node)
                                    + "') FROM FLOTILLA_REGIONS('" + lockTable + "')";
                    });
        } catch (SQLException e) {
            // The table does not exist yet, or its Region is being changed.
            System.out.println(
                    "Not disturbed: " + e.getMessage().lines().findFirst().orElse(""));
        }
    }

    private static String value(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            return rows.next() ? rows.getString(1) : null;
        }
    }

    /** Migrates, and keeps its node until it is killed. */
    static final class MigratingInstance {
        private MigratingInstance() {}

        /** @param args the tool, the URL and the folder of the migrations */
        public static void main(String[] args) throws Exception {
            FlotillaDataSource source = new FlotillaDataSource(args[1], "", "");
            try (Connection connection = source.getConnection()) {
                System.out.println("connected");
                try {
                    migrate(MigrationTool.valueOf(args[0]), source, connection, Path.of(args[2]));
                    System.out.println("started");
                } catch (Exception e) {
                    e.printStackTrace(System.out);
                    System.out.println("failed: " + e.getMessage().replace('\n', ' '));
                }
                System.in.transferTo(OutputStream.nullOutputStream());
            }
        }

        private static void migrate(MigrationTool tool, FlotillaDataSource source, Connection connection, Path folder)
                throws Exception {
            if (tool == MigrationTool.FLYWAY) {
                Flyway.configure()
                        .dataSource(source)
                        .locations("filesystem:" + folder.resolve("sql"))
                        .load()
                        .migrate();
            } else {
                Database database =
                        DatabaseFactory.getInstance().findCorrectDatabaseImplementation(new JdbcConnection(connection));
                new Liquibase("changes.sql", new DirectoryResourceAccessor(folder), database).update("");
            }
        }
    }
}
