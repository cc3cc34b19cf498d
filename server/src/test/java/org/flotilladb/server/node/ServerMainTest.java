package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ServerMainTest {

    @Test
    void exceptionOnCloseDoesNotBlockExit() {
        CountDownLatch stopped = new CountDownLatch(1);
        AtomicInteger code = new AtomicInteger();
        ServerMain.close(
                () -> {
                    throw new IllegalStateException("the disk is gone");
                },
                null,
                code,
                stopped);
        assertEquals(0, stopped.getCount());
        assertEquals(1, code.get());
    }

    @Test
    void errorOnCloseDoesNotBlockExit() {
        CountDownLatch stopped = new CountDownLatch(1);
        assertThrows(
                StackOverflowError.class,
                () -> ServerMain.close(
                        () -> {
                            throw new StackOverflowError();
                        },
                        null,
                        new AtomicInteger(),
                        stopped));
        assertEquals(0, stopped.getCount());
    }
}
