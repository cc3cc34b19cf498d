package org.flotilladb.sqltests.processes;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * The scenarios of a client process that is killed. Each scenario sends certain kinds of messages, and runs one
 * transaction that changes the text of three rows in two Regions. Afterwards all three rows must have the new text, or
 * none.
 */
public enum ClientScenario {
    WRITES("GET", "BATCH_GET", "SCAN", "PREWRITE", "COMMIT", "TIMESTAMP", "LOCATE", "CLUSTER_INFO") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            // Under READ COMMITTED these queries would read the newest versions.
            first.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            read(first, "SELECT text FROM lives WHERE id = " + rows.ids().get(0));
            read(first, "SELECT note FROM lives WHERE text = '" + rows.before() + "'");
            // The first query has taken the snapshot in another kind of request.
            read(first, "SELECT text FROM lives WHERE id = " + rows.ids().get(1));
            first.commit();
            first.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            rows.write(first);
        }
    },
    READS_THE_NEWEST_VERSIONS("READ_NEWEST") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            first.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            // A query may need a timestamp instead, for example while other clients split Regions or change the
            // catalog.
            for (int i = 0; i < 20; i++) {
                read(first, "SELECT text FROM lives WHERE id = " + rows.ids().get(0));
                first.commit();
            }
            rows.write(first);
        }
    },
    /** A write that finds no row has no other request that could confirm its early read. */
    FINDS_NO_ROW("CONFIRM") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            // The statement reads early only when the leaders have gathered on one node. The kill ends the loop.
            second.setAutoCommit(true);
            while (!first.isClosed()) {
                execute(
                        second,
                        "UPDATE lives SET note = 1 WHERE note < 0 AND id = "
                                + rows.ids().get(0));
                rows.write(first);
            }
        }
    },
    /**
     * The commit is rejected after the prewrite, because another client has changed a row that the transaction has
     * read.
     */
    FAILS_TO_VALIDATE("ROLLBACK") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            first.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            rows.update(first);
            read(first, "SELECT text FROM lives WHERE id = " + rows.another());
            rows.insertAnother(second);
            second.commit();
            first.commit();
        }
    },
    LOCKS_AND_LETS_GO("LOCK_KEYS", "UNLOCK_KEYS", "RENEW_LEASE") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            read(first, "SELECT text FROM lives WHERE id = " + rows.ids().get(0) + " FOR UPDATE");
            first.rollback();
            rows.write(first);
        }
    },
    /** The commit requests of the client are lost, and the client continues. */
    COMMITS_IN_VAIN("HEARTBEAT", "ANNOUNCE") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            // Only a commit in two phases waits for these requests.
            first.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            rows.write(first);
        }

        @Override
        public String lost() {
            return "COMMIT";
        }
    },
    CLEANS_UP("CHECK_STATUS", "RESOLVE_LOCK") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            // The locks of the killed client last longer than the default lock timeout.
            execute(first, "SET LOCK_TIMEOUT 20000");
            rows.write(first);
        }
    },
    DEPENDS_ON_WHAT_IT_HAS_READ("VALIDATE") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            first.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
            read(first, "SELECT text FROM lives WHERE id = " + rows.ids().get(1));
            rows.write(first);
        }
    },
    SPLITS_A_REGION("ALLOCATE_IDS", "SPLIT") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            execute(first, "CALL FLOTILLA_SPLIT('LIVES', " + rows.ids().get(1) + ")");
            rows.write(first);
        }
    },
    HAS_REPLICAS_COMPARED("FIND_REGION", "CHECK_REGION") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            read(first, "CALL FLOTILLA_CHECK_REGION((SELECT MIN(REGION_ID) FROM FLOTILLA_REGIONS('LIVES')))");
            rows.write(first);
        }
    },
    LOOKS_FOR_LOCKS("LIST_LOCKS") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            read(first, "SELECT * FROM FLOTILLA_CHECK('LIVES')");
            rows.write(first);
        }
    },
    DEFINES_A_TABLE("RAISE_CATALOG_EPOCH", "RAISE_FENCE") {
        @Override
        void live(Connection first, Connection second, ScenarioRows rows) throws SQLException {
            // A killed client may still hold the lock of the catalog.
            execute(first, "SET LOCK_TIMEOUT 20000");
            execute(first, "CREATE TABLE life" + rows.number() + "(id INT PRIMARY KEY, text VARCHAR)");
            execute(first, "CREATE INDEX ON life" + rows.number() + "(text)");
            rows.write(first);
        }
    };

    private final List<String> messages;

    ClientScenario(String... messages) {
        this.messages = List.of(messages);
    }

    /** Returns the scenario that sends this kind of message, or null. */
    public static ClientScenario with(String message) {
        for (ClientScenario life : values()) {
            if (life.messages.contains(message)) {
                return life;
            }
        }
        return null;
    }

    /** The kind of messages that are lost; empty for none. */
    public String lost() {
        return "";
    }

    /** Runs the scenario with two connections that have no open transaction and no autocommit. */
    abstract void live(Connection first, Connection second, ScenarioRows rows) throws SQLException;

    private static void read(Connection connection, String query) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(query)) {
            while (rows.next()) {
                rows.getString(1);
            }
        }
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }
}
