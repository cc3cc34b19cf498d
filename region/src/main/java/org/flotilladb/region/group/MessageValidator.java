package org.flotilladb.region.group;

import java.util.List;
import java.util.TreeSet;
import org.flotilladb.raft.ConfState;
import org.flotilladb.raft.Entry;
import org.flotilladb.raft.Message;
import org.flotilladb.raft.MessageType;
import org.flotilladb.raft.RawNode;
import org.flotilladb.raft.Snapshot;

/**
 * Rejects Raft messages that no correct peer of the group can have sent. Such a message would violate an invariant and
 * stop this Store, although the Store itself is correct.
 *
 * <p>One kind of message is accepted on purpose: a commit index just above this Store's log shows that the Store has
 * lost acknowledged entries, and this must stop it.
 */
final class MessageValidator {
    /** An election adds at most 2^20, so the terms of two peers never differ by this much. */
    private static final long MAX_TERMS_APART = 1L << 52;

    private static final long MAX_ENTRIES_APART = 1L << 40;
    /** The maximum election timeout in a vote promise. */
    private static final long MAX_PROMISE_NS = 600_000_000_000L;

    private final Message message;
    private final RawNode node;
    private final long nowNs;

    private MessageValidator(Message message, RawNode node, long nowNs) {
        this.message = message;
        this.node = node;
        this.nowNs = nowNs;
    }

    /** Returns why the message is invalid, or null for a valid message. */
    static String findError(Message message, RawNode node, long nowNs) {
        return new MessageValidator(message, node, nowNs).findError();
    }

    private String findError() {
        if (message.from() <= 0 || message.from() == node.id()) {
            return "invalid sender: peer " + message.from();
        }
        String error = findInvalidNumber();
        if (error != null) {
            return error;
        }
        boolean own = message.term() == node.term();
        return switch (message.type()) {
            // Proposals and leader transfers are requests with a response, not Raft messages.
            case PROP, TRANSFER_LEADER -> "peers do not send this type";
            case APP -> own && node.isLeader() ? describeSecondLeader() : findInvalidEntry();
            case HEARTBEAT -> own && node.isLeader() ? describeSecondLeader() : null;
            case SNAP -> own && node.isLeader() ? describeSecondLeader() : findInvalidSnapshot();
            case APP_RESP, HEARTBEAT_RESP -> own && node.isLeader() ? findInvalidResponse() : null;
            default -> null;
        };
    }

    private String findInvalidNumber() {
        long lastIndex = node.lastIndex() + MAX_ENTRIES_APART;
        boolean isReadIndex = message.type() == MessageType.READ_INDEX;
        if (message.term() < (isReadIndex ? 0 : 1) || message.term() > node.term() + MAX_TERMS_APART) {
            return "term " + message.term() + " is not a valid successor of term " + node.term();
        }
        if (isOutside(message.logTerm(), message.term() + MAX_TERMS_APART)
                || isOutside(message.index(), lastIndex)
                || isOutside(message.commit(), lastIndex)
                || isOutside(message.rejectHint(), lastIndex)) {
            return "invalid positions: entry " + message.logTerm() + "/" + message.index() + ", commit "
                    + message.commit() + " and " + message.rejectHint() + ", but the log of this peer ends at "
                    + node.lastIndex();
        }
        return isOutside(message.promiseNs(), MAX_PROMISE_NS)
                ? "invalid vote promise of " + message.promiseNs() + " ns"
                : null;
    }

    private static boolean isOutside(long value, long most) {
        return value < 0 || value > most;
    }

    private String describeSecondLeader() {
        return "peer " + message.from() + " claims to lead term " + message.term() + ", but this peer leads it";
    }

    private String findInvalidEntry() {
        long term = message.logTerm();
        long index = message.index();
        if (term > message.term() || (index == 0) != (term == 0)) {
            return "invalid previous entry " + term + "/" + index;
        }
        for (Entry entry : message.entries()) {
            index++;
            if (entry.index() != index || entry.term() < Math.max(1, term) || entry.term() > message.term()) {
                return "entry " + entry + " does not follow " + term + "/" + (index - 1);
            }
            term = entry.term();
        }
        return null;
    }

    /** A follower can only respond to messages that this leader has sent. */
    private String findInvalidResponse() {
        if (message.sentNs() > nowNs) {
            return "it responds to a message sent at " + message.sentNs() + " ns, but the time is " + nowNs + " ns";
        }
        if (message.type() == MessageType.APP_RESP
                && (message.index() > node.lastIndex() || message.rejectHint() > message.index())) {
            return "the follower claims entry " + Math.max(message.index(), message.rejectHint())
                    + ", but the log of this peer ends at " + node.lastIndex();
        }
        return null;
    }

    private String findInvalidSnapshot() {
        Snapshot snapshot = message.snapshot();
        if (snapshot == null) {
            return "the snapshot is missing";
        }
        boolean valid = snapshot.index() > 0
                && snapshot.index() <= node.lastIndex() + MAX_ENTRIES_APART
                && snapshot.term() > 0
                && snapshot.term() <= message.term()
                && isValid(snapshot.confState());
        return valid ? null : "invalid snapshot " + snapshot;
    }

    private static boolean isValid(ConfState members) {
        TreeSet<Long> voters = new TreeSet<>(members.voters());
        voters.addAll(members.votersOutgoing());
        return !members.voters().isEmpty()
                && isAscending(members.voters())
                && isAscending(members.votersOutgoing())
                && isAscending(members.learners())
                && isAscending(members.learnersNext())
                && members.learners().stream().noneMatch(voters::contains)
                && members.votersOutgoing().containsAll(members.learnersNext())
                && members.learnersNext().stream().noneMatch(members.voters()::contains)
                && (!members.autoLeave() || !members.votersOutgoing().isEmpty());
    }

    private static boolean isAscending(List<Long> ids) {
        long before = 0;
        for (long id : ids) {
            if (id <= before) {
                return false;
            }
            before = id;
        }
        return true;
    }
}
