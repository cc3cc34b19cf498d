package org.flotilladb.server.cli;

import java.io.PrintStream;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.flotilladb.server.cli.common.CliException;

/** Waits until a Store is drained or has no leaders, and prints the progress when it changes. */
final class StoreStateWait {
    private static final long CHECK_INTERVAL_NS = 500_000_000L;
    /** Number of checks without a change before a hint is printed. A Region of a gigabyte may take this long. */
    private static final int CHECKS_BEFORE_HINT = 120;

    /** The state that the command waits for. */
    enum Goal {
        /** The Store has no peer of a Region or of the Placement Driver. It may have left the cluster. */
        EMPTY("is empty: its node can be stopped permanently", Set.of("DRAINING", "REMOVED")),
        /** The Store leads no Region. */
        NO_LEADERS("has no leaders: its node can be restarted", Set.of("WITHOUT_LEADERS"));

        private final String words;
        private final Set<String> states;

        Goal(String words, Set<String> states) {
            this.words = words;
            this.states = states;
        }
    }

    private final Connection connection;
    private final String storeId;
    private final PrintStream out;
    private final long pauseNs;

    StoreStateWait(Connection connection, String storeId, PrintStream out) {
        this(connection, storeId, out, CHECK_INTERVAL_NS);
    }

    /** @param pauseNs the pause between two checks */
    StoreStateWait(Connection connection, String storeId, PrintStream out, long pauseNs) {
        this.connection = connection;
        this.storeId = storeId;
        this.out = out;
        this.pauseNs = pauseNs;
    }

    /**
     * Returns when the Store has reached the state. Throws if another client cancels the operation, or if this thread
     * is interrupted.
     */
    void until(Goal goal) throws SQLException {
        String printed = "";
        int unchanged = 0;
        while (true) {
            Progress progress = readProgress();
            if (!goal.states.contains(progress.state)) {
                throw new CliException("the operation was cancelled: Store " + storeId + " is now " + progress.state);
            }
            if (goal == Goal.EMPTY ? progress.isEmpty() : progress.leaders == 0) {
                out.println("Store " + storeId + " " + goal.words + ".");
                return;
            }
            String line = "Store " + storeId + " holds " + progress.regions
                    + (progress.regions == 1 ? " Region" : " Regions") + " and leads " + progress.leaders
                    + (progress.alive ? "." : "; it sends no heartbeats.")
                    + (progress.placement ? " It is a PD member." : "");
            if (!line.equals(printed)) {
                out.println(line);
                printed = line;
                unchanged = 0;
            } else if (++unchanged == CHECKS_BEFORE_HINT) {
                out.println("No progress for a minute: 'cluster URL stores' shows whether enough other Stores are alive"
                        + " and have free space, 'cluster URL operators' shows the running moves.");
            }
            LockSupport.parkNanos(pauseNs);
            if (Thread.currentThread().isInterrupted()) {
                throw new CliException("interrupted; the operation continues in the cluster");
            }
        }
    }

    private record Progress(String state, boolean alive, long regions, long leaders, boolean placement) {
        boolean isEmpty() {
            return regions == 0 && !placement;
        }
    }

    private Progress readProgress() throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(
                "SELECT STATE, ALIVE, REGIONS, LEADERS, PLACEMENT FROM FLOTILLA.STORES WHERE STORE_ID = ?")) {
            statement.setString(1, storeId);
            try (ResultSet rows = statement.executeQuery()) {
                // The cluster may have deleted the record of a removed Store.
                return rows.next()
                        ? new Progress(
                                rows.getString(1),
                                rows.getBoolean(2),
                                rows.getLong(3),
                                rows.getLong(4),
                                rows.getBoolean(5))
                        : new Progress("REMOVED", false, 0, 0, false);
            }
        }
    }
}
