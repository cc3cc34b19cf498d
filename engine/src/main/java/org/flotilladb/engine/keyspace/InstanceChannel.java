package org.flotilladb.engine.keyspace;

import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Connects the instances of a database: the processes that have it open. It keeps nothing, and its answers belong to no transaction.
 * Thread-safe. No method throws because of the network.
 */
public interface InstanceChannel {
    /** For a key space without other processes and without waits. */
    InstanceChannel NONE = new InstanceChannel() {};

    /** @param answer empty if the instance, or the node with this name, has not answered in time */
    @SuppressWarnings("ArrayRecordComponent")
    record InstanceReply(String name, byte[] answer) {}

    /** A transaction that waits for the lock of another one. Both have their {@link KeyTransaction#startTs}. */
    @SuppressWarnings("ArrayRecordComponent")
    record LockWaiter(byte[] key, long waiterTs, long holderTs) {}

    /** Describes this process, so that an administrator can find it. */
    default String processName() {
        return "this process";
    }

    /** The address of the node in this process; empty if there is none. */
    default String node() {
        return "";
    }

    /**
     * Answers the questions of other instances until the result is run.
     *
     * @param database a key of the database
     * @param answers must not block, and never returns an empty answer
     */
    default Runnable listen(byte[] database, long instance, UnaryOperator<byte[]> answers) {
        return () -> {};
    }

    /** Asks all other instances. */
    default List<InstanceReply> ask(byte[] database, long instance, byte[] question, long timeoutMs) {
        return List.of();
    }

    /** The waits that the Stores have now, for keys with these prefixes. */
    default List<LockWaiter> lockWaits(List<byte[]> prefixes, long timeoutMs) {
        return List.of();
    }
}
