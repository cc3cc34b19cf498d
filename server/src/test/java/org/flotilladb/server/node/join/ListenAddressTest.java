package org.flotilladb.server.node.join;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.util.List;
import org.junit.jupiter.api.Test;

class ListenAddressTest {
    private static final List<InetSocketAddress> LISTED =
            List.of(new InetSocketAddress("127.0.0.2", 7411), new InetSocketAddress("::1", 7412));

    @Test
    void omittedAddressIsOneOfTheListedOnesOnThisMachine() {
        assertEquals(
                List.of(
                        new ListenAddress("127.0.0.2:7411", "127.0.0.2:7411"),
                        new ListenAddress("[0:0:0:0:0:0:0:1]:7412", "[0:0:0:0:0:0:0:1]:7412")),
                new ListenAddress("", "").complete(LISTED));
        assertEquals(List.of(), new ListenAddress("", "").complete(List.of()));
    }

    @Test
    void wildcardAddressIsAdvertisedWithTheListedHost() {
        assertEquals(
                List.of(new ListenAddress("0.0.0.0:9000", "127.0.0.2:9000")),
                new ListenAddress("0.0.0.0:9000", "0.0.0.0:9000").complete(LISTED));
    }

    @Test
    void givenAddressesNeedNoAnswer() {
        for (ListenAddress given :
                List.of(new ListenAddress("127.0.0.1:1", "127.0.0.1:1"), new ListenAddress("0.0.0.0:1", "db1:1"))) {
            assertEquals(List.of(given), given.complete(List.of()));
        }
    }
}
