package org.flotilladb.driver;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeSettingsTest {
    private static JdbcUrl node(String settings) throws SQLException {
        return JdbcUrl.parse("jdbc:flotilla:node:n1" + settings, null);
    }

    @Test
    void orderOfListIsIgnored() throws SQLException {
        JdbcUrl running = node(";LISTEN=a:1;PEERS=a:1,b,c:3;LABEL=zone=z,host=h");
        assertDoesNotThrow(() -> NodeSettings.check(running, node(";PEERS=c:3,a:1,b:7411;LABEL=host=h,zone=z")));
        SQLException e = assertThrows(SQLException.class, () -> NodeSettings.check(running, node(";PEERS=a:1,b,d:4")));
        assertTrue(e.getMessage().contains("with PEERS=a:1,b:7411,c:3"), e.getMessage());
        assertTrue(e.getMessage().contains("has PEERS=a:1,b:7411,d:4"), e.getMessage());
    }

    @Test
    void restartKeepsOmittedSettings() throws SQLException {
        JdbcUrl before = node(";LISTEN=a:1;PEERS=a:1,b:2,c:3;NETWORK_THREADS=1;DATABASE=shop");
        NodeConfig again =
                NodeSettings.again(before, node(";NETWORK_THREADS=3")).node();
        assertEquals("a:1", again.listen());
        assertEquals(List.of("a:1", "b:2", "c:3"), again.list(UrlSetting.PEERS));
        assertEquals(3, again.number(UrlSetting.NETWORK_THREADS));
        NodeConfig joining = NodeSettings.again(before, node(";JOIN=b:2")).node();
        assertEquals(List.of(), joining.list(UrlSetting.PEERS));
        assertEquals(List.of("b:2"), joining.list(UrlSetting.JOIN));
        assertEquals("main", NodeSettings.again(before, node("")).name());
    }
}
