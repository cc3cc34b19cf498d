package org.flotilladb.raft;

import java.util.List;
import java.util.Objects;

/**
 * A message between two peers of one group, or between a peer and its storage threads. Immutable.
 *
 * @param index the entry before the first of {@code entries} (APP), the entry acknowledged or rejected (APP_RESP), the
 *     last entry (VOTE, PRE_VOTE), the index to wait for (READ_INDEX_RESP), the entry at which the group hibernates or
 *     0 (HEARTBEAT, HEARTBEAT_RESP), the last committed entry (TIMEOUT_NOW)
 * @param logTerm the term of that entry
 * @param rejectHint the index at which the follower's log may match (rejected APP_RESP)
 * @param context bytes that the response must return (HEARTBEAT, READ_INDEX)
 * @param sentNs the time at which a leader sent the message, on the leader's monotonic clock; responses return it
 * @param promiseNs the election timeout E of the leader; in responses the E that the sender has promised; the E to
 *     store (STORAGE_APPEND); 0 for none
 * @param transferFlag whether a leader's TIMEOUT_NOW caused this vote request
 * @param vote the vote to store (STORAGE_APPEND)
 * @param priority the priority of the candidate (VOTE, PRE_VOTE)
 * @param snapshot the snapshot that replaces the log (SNAP), that must be stored (STORAGE_APPEND) or that is stored
 *     (STORAGE_APPEND_RESP); or null
 * @param replicaLease a message about a replica lease (HEARTBEAT, HEARTBEAT_RESP), or null
 * @param responses messages to deliver after the requested storage operation is finished
 */
public record Message(
        MessageType type,
        long to,
        long from,
        long term,
        long logTerm,
        long index,
        List<Entry> entries,
        long commit,
        boolean reject,
        long rejectHint,
        byte[] context,
        long sentNs,
        long promiseNs,
        boolean transferFlag,
        long vote,
        long priority,
        Snapshot snapshot,
        ReplicaLease replicaLease,
        List<Message> responses) {

    /** The id of the user's append thread as a receiver or sender. */
    public static final long APPEND_THREAD = -1;

    /** The id of the user's apply thread as a receiver or sender. */
    public static final long APPLY_THREAD = -2;

    private static final byte[] NO_CONTEXT = new byte[0];

    public Message {
        Objects.requireNonNull(type, "type");
        entries = entries == null ? List.of() : entries;
        context = context == null ? NO_CONTEXT : context;
        responses = responses == null ? List.of() : responses;
    }

    /** Returns a builder for a message to one peer. */
    public static Builder to(long peer, MessageType type) {
        return new Builder(peer, type);
    }

    /** The hard state to store (STORAGE_APPEND), or null if it is unchanged. */
    public HardState hardState() {
        HardState state = new HardState(term, vote, commit, promiseNs);
        return state.equals(HardState.EMPTY) ? null : state;
    }

    @Override
    public String toString() {
        return from + "->" + to + " " + type + " term " + term + " log " + logTerm + "/" + index + " commit " + commit
                + (reject ? " rejected, hint " + rejectHint : "") + (entries.isEmpty() ? "" : " entries " + entries);
    }

    /** Builder for messages. */
    public static final class Builder {
        private final long to;
        private final MessageType type;
        private long from;
        private long term;
        private long logTerm;
        private long index;
        private List<Entry> entries = List.of();
        private long commit;
        private boolean reject;
        private long rejectHint;
        private byte[] context = NO_CONTEXT;
        private long sentNs;
        private long promiseNs;
        private boolean transferFlag;
        private long vote;
        private long priority;
        private Snapshot snapshot;
        private ReplicaLease replicaLease;
        private List<Message> responses = List.of();

        private Builder(long to, MessageType type) {
            this.to = to;
            this.type = type;
        }

        public Builder from(long value) {
            from = value;
            return this;
        }

        public Builder term(long value) {
            term = value;
            return this;
        }

        /** Sets the log position of the message: the term and index of an entry. */
        public Builder log(long logTermValue, long indexValue) {
            logTerm = logTermValue;
            index = indexValue;
            return this;
        }

        public Builder entries(List<Entry> value) {
            entries = value;
            return this;
        }

        public Builder commit(long value) {
            commit = value;
            return this;
        }

        public Builder reject(boolean value, long hint) {
            reject = value;
            rejectHint = hint;
            return this;
        }

        public Builder context(byte[] value) {
            context = value;
            return this;
        }

        public Builder lease(long sentNsValue, long promiseNsValue) {
            sentNs = sentNsValue;
            promiseNs = promiseNsValue;
            return this;
        }

        public Builder transferFlag(boolean value) {
            transferFlag = value;
            return this;
        }

        public Builder vote(long value) {
            vote = value;
            return this;
        }

        public Builder priority(long value) {
            priority = value;
            return this;
        }

        public Builder snapshot(Snapshot value) {
            snapshot = value;
            return this;
        }

        public Builder replicaLease(ReplicaLease value) {
            replicaLease = value;
            return this;
        }

        public Builder responses(List<Message> value) {
            responses = value;
            return this;
        }

        public Message build() {
            return new Message(
                    type,
                    to,
                    from,
                    term,
                    logTerm,
                    index,
                    entries,
                    commit,
                    reject,
                    rejectHint,
                    context,
                    sentNs,
                    promiseNs,
                    transferFlag,
                    vote,
                    priority,
                    snapshot,
                    replicaLease,
                    responses);
        }
    }
}
