package org.flotilladb.engine.internal.activity;

import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;

/**
 * What one instance asks the others. An instance of a later release may append fields and topics.
 *
 * @param seesAll whether the user is an administrator. Others get only their own sessions and statements
 * @param subject a session, or for {@link Topic#OWNER} the start or commit timestamp of a transaction
 */
public record ActivityQuestion(Topic topic, String user, boolean seesAll, long subject) {
    /** Each answer has the totals of its instance. The names travel between releases. */
    public enum Topic {
        TOTALS,
        SESSIONS,
        /** Sessions with their locks. */
        LOCKS,
        STATEMENTS,
        /** The session of a transaction, whatever its user. */
        OWNER,
        /** The answer has the session if the instance has done it. */
        CANCEL,
        TERMINATE
    }

    /** No session has this id. */
    private static final long DROPPED_USER = Long.MIN_VALUE;

    /** Ends the sessions of a user that have a transaction. The others find the drop with their next statement. */
    static ActivityQuestion afterDropOf(String user) {
        return new ActivityQuestion(Topic.TERMINATE, user, false, DROPPED_USER);
    }

    boolean followsDrop() {
        return topic == Topic.TERMINATE && subject == DROPPED_USER;
    }

    public boolean shows(String owner) {
        return seesAll || owner.equals(user);
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.text(topic.name());
        out.text(user);
        out.number(seesAll ? 1 : 0);
        out.number(subject);
        return out.toBytes();
    }

    static ActivityQuestion of(byte[] bytes) {
        RowReader in = new RowReader(bytes);
        return new ActivityQuestion(Topic.valueOf(in.text()), in.text(), in.number() != 0, in.number());
    }
}
