package org.flotilladb.engine.internal.activity;

import java.util.Optional;
import org.flotilladb.engine.internal.activity.InstanceReport.SessionLine;

/** The sessions of the last commits, in a ring that is allocated once: a commit leaves no object behind. */
final class RecentCommits {
    private static final int CAPACITY = 1024;

    private final long[] startTimestamps = new long[CAPACITY];
    private final long[] commitTimestamps = new long[CAPACITY];
    private final SessionLine[] sessions = new SessionLine[CAPACITY];
    private long count;

    synchronized void add(long startTs, long commitTs, SessionLine session) {
        int slot = (int) (count++ % CAPACITY);
        startTimestamps[slot] = startTs;
        commitTimestamps[slot] = commitTs;
        sessions[slot] = session;
    }

    /** The session whose transaction began or committed at a timestamp, if it is still known. */
    synchronized Optional<SessionLine> sessionAt(long timestamp) {
        for (int slot = 0; slot < Math.min(count, CAPACITY); slot++) {
            if (startTimestamps[slot] == timestamp || commitTimestamps[slot] == timestamp) {
                return Optional.of(sessions[slot]);
            }
        }
        return Optional.empty();
    }
}
