package org.flotilladb.tools.simulation;

/** The kinds of faults in a simulated cluster. */
public enum FaultKind {
    /** Messages are lost. */
    LOSS,
    /** One-way messages arrive twice. A client repeats the prewrite of a shared lock at once, because its connection is reset. */
    REPETITION,
    /** Messages arrive much later than others that were sent after them. */
    DELAY,
    /** A node is disconnected from all processes or only from the other nodes, in one or both directions. */
    PARTITION,
    /** The leader of a Region is disconnected from the other nodes, but not from the clients. */
    LEADER_CUT_OFF,
    /** The leader of the Placement Driver is disconnected. */
    PLACEMENT_CUT_OFF,
    /** A client is disconnected from some nodes. */
    CLIENT_CUT_OFF,
    /** A node crashes between two tasks, during a write or before a message, and restarts. */
    CRASH,
    /** A node crashes while it ingests a snapshot. */
    SNAPSHOT_CRASH,
    /** Rows of a snapshot are damaged during the transfer. */
    SNAPSHOT_DAMAGE,
    /** All nodes crash at the same time. */
    CRASH_ALL,
    /**
     * Two nodes cannot reach each other. The one that wins an election is disconnected from the third node, too, which
     * then crashes.
     */
    DUEL,
    /** A process is paused. Afterwards its overdue timers fire. */
    PAUSE,
    /** A machine is suspended. Its monotonic clock stops, but its wall clock continues. */
    SUSPEND,
    /** A wall clock jumps by up to an hour. */
    WALL_CLOCK,
    /** A log write fails: the Store stops. */
    DISK_FAILURE,
    /** A disk is full for some time. */
    DISK_FULL,
    /** Rows of a replica are damaged if the other replicas are sufficient. Reading such a row fails. */
    BIT_ROT,
    /** A client crashes between two of its messages, and a new one starts. */
    CLIENT_DEATH,
    /** Each fsync of a node takes up to 0.3 s longer for some seconds. */
    SLOW_DISK,
    /** A node is paused again and again, each time for about as long as a lease. */
    REPEATED_PAUSES
}
