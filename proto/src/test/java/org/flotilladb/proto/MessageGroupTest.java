package org.flotilladb.proto;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MessageGroupTest {
    private final List<Integer> sizes = new ArrayList<>();
    private final MessageGroup.Destination counting = steps -> sizes.add(steps.size());

    @Test
    void innerGroupLeavesItsMessagesToTheOuterOne() {
        MessageGroup.run(() -> {
            MessageGroup.run(() -> MessageGroup.add(counting, () -> {}));
            return MessageGroup.add(counting, () -> {});
        });
        assertEquals(List.of(2), sizes);
        assertFalse(MessageGroup.add(counting, () -> {}));
    }

    @Test
    void messagesLeaveAlthoughTheBlockAndAnotherDestinationFail() {
        MessageGroup.Destination failing = steps -> {
            throw new IllegalStateException("the destination has failed");
        };
        assertThrows(
                IllegalStateException.class,
                () -> MessageGroup.run(() -> {
                    MessageGroup.add(failing, () -> {});
                    MessageGroup.add(counting, () -> {});
                    throw new IllegalStateException("the block has failed");
                }));
        assertEquals(List.of(1), sizes);
    }
}
