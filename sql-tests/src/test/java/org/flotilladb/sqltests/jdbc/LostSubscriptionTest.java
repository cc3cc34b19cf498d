package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.flotilladb.Changes;
import org.flotilladb.driver.EmbeddedNodeProvider;
import org.flotilladb.driver.ProvidedDatabase;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpace;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The test ends the hold of a subscription, as the Placement Driver does after a day. */
@Tag("heavy")
@Timeout(60)
class LostSubscriptionTest implements Changes.Listener {
    private static final String URL = "jdbc:flotilla:mem:lost";

    private final BlockingQueue<String> heard = new LinkedBlockingQueue<>();

    @Override
    public void onChanges(Changes.Batch batch) {
        batch.forEach(change -> heard.add(change.kind().name()));
    }

    @Override
    public void onFailure(Throwable failure) {
        heard.add(((SQLException) failure).getSQLState());
    }

    /** Its owner has an empty name, unlike a subscription of commit eea2778a, which has none and adopts a schema. */
    @Test
    void subscriptionOfADatabaseWithoutLoginKeepsItsSchema() throws SQLException {
        try (Connection admin = DriverManager.getConnection("jdbc:flotilla:mem:")) {
            rows(admin, "CREATE TABLE t (id INT); CREATE SCHEMA north; CREATE TABLE north.t (id INT)");
            rows(admin, "CALL FLOTILLA_SUBSCRIBE('s', 't'); SET SCHEMA north");
            SQLException refusal =
                    assertThrows(SQLException.class, () -> rows(admin, "CALL FLOTILLA_SUBSCRIBE('s', 't')"));
            assertEquals("55000", refusal.getSQLState());
        }
    }

    @Test
    void listenerFailsUntilTheSubscriptionIsRemoved() throws Exception {
        KeySpace keySpace =
                ServiceLoader.load(EmbeddedNodeProvider.class).iterator().next().openMemory("lost", 1, 1 << 30);
        try (ProvidedDatabase unused = ProvidedDatabase.provide(URL, () -> keySpace);
                Connection admin = DriverManager.getConnection(URL)) {
            rows(
                    admin,
                    "CREATE TABLE t (id INT PRIMARY KEY); CALL FLOTILLA_SUBSCRIBE('s', 't'); INSERT INTO t VALUES 1");
            keySpace.releaseHolds(CatalogKeys.subscriptions(1));
            rows(admin, "CALL FLOTILLA_COMPACT()");
            assertEquals(List.of("LOST"), rows(admin, "SELECT STATE FROM FLOTILLA.SUBSCRIPTIONS"));

            Changes changes = Changes.of(() -> DriverManager.getConnection(URL))
                    .tables("t")
                    .subscription("s");
            try (Changes.Registration unusedListener = changes.listen(this)) {
                assertEquals("55000", heard.take());
                assertEquals("55000", heard.take());
                rows(admin, "CALL FLOTILLA_UNSUBSCRIBE('s')");
                String next = heard.take();
                while (next.equals("55000")) {
                    next = heard.take();
                }
                assertEquals("RESET", next);
            }
        }
    }
}
