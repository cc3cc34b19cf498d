package org.flotilladb.server.node;

import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.group.HibernationSettings;

/**
 * The timers of a node. All nodes of a cluster need the same timing, because a lease relies on the election timeout of
 * the other nodes.
 *
 * @param groups the timing of the Raft groups; the Store counts most of its periodic work in their ticks
 * @param majorityCheckMs the pause between two checks whether the other nodes respond
 * @param foundingCheckMs the pause between two searches for the nodes that a new cluster waits for
 */
public record NodeTiming(GroupSettings groups, long majorityCheckMs, long foundingCheckMs) {
    public static final NodeTiming DEFAULT = new NodeTiming(GroupSettings.DEFAULT, 5000, 3000);

    /**
     * For tests with all nodes in one process. An election starts after 0.5 to 1 s: with less, a busy machine would
     * depose healthy leaders.
     */
    public static final NodeTiming FAST = new NodeTiming(
            new GroupSettings(50_000_000L, 10, 2, 500_000_000L, 0.1, 10_000_000L, HibernationSettings.DEFAULT),
            250,
            250);

    /** What all nodes of this process use by default. Tests select {@link #FAST} with {@code -Dflotilla.fastTimers=true}. */
    public static final NodeTiming OF_PROCESS = Boolean.getBoolean("flotilla.fastTimers") ? FAST : DEFAULT;
}
