package org.flotilladb.testcontainers;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.DriverManager;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.testcontainers.jdbc.ConnectionUrl;

/** What needs no Docker engine. */
class ContainerSettingsTest {
    @Test
    void urlNamesDatabaseAndLogin() {
        FlotillaContainer container = new FlotillaContainerProvider()
                .newInstance(ConnectionUrl.newInstance("jdbc:tc:flotilla:1.2://any:1/shop?USER=ann&password=secret"));
        assertEquals(
                List.of("shop", "ann", "secret"),
                List.of(container.getDatabaseName(), container.getUsername(), container.getPassword()));
    }

    @Test
    void invalidUrlSaysWhatToWrite() {
        assertFails("1 or 3, it is 'two'", () -> DriverManager.getConnection("jdbc:tc:flotilla:///a?TC_NODES=two"));
        assertFails("?KEY=VALUE", () -> DriverManager.getConnection("jdbc:tc:flotilla:///a;MODE=MySQL"));
    }

    @Test
    void invalidNodeSaysWhatToCall() {
        FlotillaContainer container = new FlotillaContainer();
        assertFails("1 or 3 nodes, not 2", () -> container.withNodes(2));
        assertFails("withNodes(3)", () -> container.stopNode(2));
        assertFails("the numbers 1 to 1", () -> container.startNode(0));
        assertFails("call start() first", () -> container.killNode(1));
    }

    private static void assertFails(String words, Executable call) {
        String message = assertThrows(RuntimeException.class, call).getMessage();
        assertTrue(message.contains(words), message);
    }
}
