package org.flotilladb.proto;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Holds back the messages that one thread passes on in a block of code, and hands them over together at its end. Requests for one node
 * then share a packet, and the inputs of a Store share a round and its fsync. The thread must not wait for a response within the block.
 */
public final class MessageGroup {
    private static final ThreadLocal<MessageGroup> OPEN = new ThreadLocal<>();

    /** Passes on the messages of a group. */
    public interface Destination {
        /** Receives at least one step, in the order in which they were added. */
        void accept(List<Runnable> steps);
    }

    /** The code that passes on messages. */
    public interface Block<T, E extends Exception> {
        T run() throws E;
    }

    private final Map<Destination, List<Runnable>> steps = new LinkedHashMap<>(4);

    private MessageGroup() {}

    /** Runs a block in a new group, or in the group that this thread has open already. */
    public static <T, E extends Exception> T run(Block<T, E> block) throws E {
        if (OPEN.get() != null) {
            return block.run();
        }
        MessageGroup group = new MessageGroup();
        OPEN.set(group);
        try {
            return block.run();
        } finally {
            OPEN.set(null);
            handOver(group.steps.entrySet().iterator());
        }
    }

    /** Adds a step to the open group of this thread. Returns false if there is none. */
    public static boolean add(Destination destination, Runnable step) {
        MessageGroup group = OPEN.get();
        if (group != null) {
            group.steps.computeIfAbsent(destination, first -> new ArrayList<>()).add(step);
        }
        return group != null;
    }

    /** A destination that fails does not keep the messages from the others. */
    private static void handOver(Iterator<Map.Entry<Destination, List<Runnable>>> destinations) {
        if (destinations.hasNext()) {
            Map.Entry<Destination, List<Runnable>> next = destinations.next();
            try {
                next.getKey().accept(next.getValue());
            } finally {
                handOver(destinations);
            }
        }
    }
}
