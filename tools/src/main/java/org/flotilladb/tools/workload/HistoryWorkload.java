package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.flotilladb.tools.history.HistoryStep;

/** Plans operations of clients and runs them. The methods that plan are safe for use by many threads. */
interface HistoryWorkload {

    /** @param elements its columns and constraints */
    record Table(String name, String elements) {}

    /** Parents come before their children. The run splits the tables by primary key. */
    List<Table> tables();

    /** Inserts the initial rows, with autocommit. */
    default void fill(HistoryClient client) throws SQLException {}

    /** Returns the parameters that the checker needs. */
    default Map<String, Integer> parameters() {
        return Map.of();
    }

    /** Whether an operation is one statement under autocommit. */
    default boolean isAutoCommit() {
        return false;
    }

    /** Returns the steps of the next operation. Reads have no result yet. */
    List<HistoryStep> next(SplittableRandom random);

    /** Returns the operations that read all data after the clients have stopped. */
    default List<List<HistoryStep>> last() {
        return List.of();
    }

    /**
     * Runs the steps of a plan without the commit. Adds each completed step with its result to {@code done}, even if a
     * later step fails.
     */
    void run(HistoryClient client, List<HistoryStep> plan, List<HistoryStep> done) throws SQLException;
}
