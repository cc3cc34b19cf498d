package org.flotilladb.proto.netty;

import static org.flotilladb.proto.netty.SilenceDetector.PROBE_TICKS;
import static org.flotilladb.proto.netty.SilenceDetector.SILENT_TICKS;
import static org.flotilladb.proto.netty.SilenceDetector.TICK_MS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.flotilladb.proto.netty.FrameCodec.Frame;
import org.flotilladb.proto.netty.SilenceDetector.SilentConnectionException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SilenceDetectorTest {
    private boolean isIdle = true;
    private int heardTicks;
    private final EmbeddedChannel channel =
            new EmbeddedChannel(new SilenceDetector(7, () -> isIdle, () -> heardTicks++));

    @BeforeEach
    void stopClock() {
        channel.freezeTime();
    }

    @Test
    void silentConnectionIsProbedAndThenFails() {
        send();
        pass(PROBE_TICKS);
        Frame probe = channel.readOutbound();
        assertEquals(7, probe.id());
        assertTrue(probe.envelope().hasStatusRequest());
        pass(SILENT_TICKS - PROBE_TICKS);
        assertThrows(SilentConnectionException.class, channel::checkException);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void silenceIsNoticedWithinFourSecondsOfTheLastByte(boolean requestWaits) {
        send();
        receive();
        if (requestWaits) {
            isIdle = false;
        } else {
            send();
        }
        pass(4000 / TICK_MS);
        assertThrows(SilentConnectionException.class, channel::checkException);
    }

    @Test
    void answerToProbeKeepsConnection() {
        send();
        pass(PROBE_TICKS);
        assertTrue(((Frame) channel.readOutbound()).envelope().hasStatusRequest());
        receive();
        pass(10 * SILENT_TICKS);
        channel.checkException();
        assertNull(channel.readOutbound(), "a connection without traffic is not probed");
    }

    @Test
    void slowResponseIsNoSilence() {
        send();
        isIdle = false;
        for (int i = 0; i < 10; i++) {
            receive();
            pass(SILENT_TICKS);
        }
        channel.checkException();
        assertEquals(10, heardTicks);
    }

    @Test
    void pauseOfOwnProcessIsNoSilence() {
        send();
        pass(PROBE_TICKS);
        channel.advanceTimeBy(1, TimeUnit.MINUTES);
        pass(1);
        channel.checkException();
    }

    @Test
    void busyConnectionIsNotProbed() {
        for (int i = 0; i < 10; i++) {
            send();
            receive();
            pass(SILENT_TICKS);
            assertNull(channel.readOutbound());
        }
    }

    /** Writes a message and removes it from the output. */
    private void send() {
        channel.writeOutbound(Unpooled.buffer());
        channel.releaseOutbound();
    }

    private void receive() {
        channel.writeInbound(Unpooled.buffer());
    }

    private void pass(long ticks) {
        for (int i = 0; i < ticks; i++) {
            channel.advanceTimeBy(TICK_MS, TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
        }
    }
}
