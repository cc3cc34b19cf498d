package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.sqltests.cluster.NodeStatus;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A migration has hundreds of DDL statements, and waits for each of their syncs. */
class DefinitionCostTest {
    /** Syncs of background work, and those that reserve numbers for many tables, do not occur in each round. */
    private static final int ROUNDS = 3;

    private record Cost(long syncs, String sql) {}

    private static final List<Cost> COSTS = List.of(
            new Cost(1, "CREATE TABLE p# (id INT PRIMARY KEY, name VARCHAR UNIQUE, CHECK (id > 0))"),
            new Cost(3, "CREATE TABLE c# (id INT PRIMARY KEY, parent INT REFERENCES p#)"),
            new Cost(3, "CREATE INDEX ON c# (parent, id)"),
            new Cost(3, "ALTER TABLE c# ALTER COLUMN parent SET NOT NULL"),
            new Cost(1, "CREATE VIEW v# AS SELECT id FROM c#"),
            new Cost(1, "CREATE SEQUENCE s#"));

    @Test
    void definitionSyncsOnceAndTwiceMoreForEachExistingTable(@TempDir Path folder) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:" + folder.resolve("db"));
                Statement statement = connection.createStatement()) {
            for (Cost cost : COSTS) {
                long fewest = Long.MAX_VALUE;
                for (int round = 0; round < ROUNDS; round++) {
                    long before = NodeStatus.sum(connection, "syncs");
                    statement.execute(cost.sql().replace("#", String.valueOf(round)));
                    fewest = Math.min(fewest, NodeStatus.sum(connection, "syncs") - before);
                }
                assertEquals(cost.syncs(), fewest, cost.sql());
            }
        }
    }
}
