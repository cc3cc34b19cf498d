package org.flotilladb.tools.workload;

import java.sql.SQLException;
import java.util.List;
import java.util.stream.IntStream;
import org.flotilladb.tools.history.HistoryStep;

/** The base class of workloads on one table of numbers, with the columns {@code id} and {@code val}. */
abstract class ValueWorkload implements HistoryWorkload {

    static final String SELECT = "SELECT val FROM history_values WHERE id = ?";
    static final String UPDATE = "UPDATE history_values SET val = ? WHERE id = ?";
    static final String INSERT = "INSERT INTO history_values (id, val) VALUES (?, ?)";

    @Override
    public List<Table> tables() {
        return List.of(new Table("history_values", "id INT PRIMARY KEY, val INT NOT NULL"));
    }

    static void fill(HistoryClient client, int keys, int value) throws SQLException {
        for (int key = 0; key < keys; key++) {
            client.update(INSERT, KeySpread.row(key), value);
        }
    }

    static List<HistoryStep> readAll(int keys) {
        return IntStream.range(0, keys).mapToObj(HistoryStep::unanswered).toList();
    }
}
