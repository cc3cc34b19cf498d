package org.flotilladb.tools.workload;

import java.util.List;

/** The base class of workloads on one table of numbers, with the columns {@code id} and {@code val}. */
abstract class ValueWorkload implements HistoryWorkload {

    static final String SELECT = "SELECT val FROM history_values WHERE id = ?";
    static final String UPDATE = "UPDATE history_values SET val = ? WHERE id = ?";
    static final String INSERT = "INSERT INTO history_values (id, val) VALUES (?, ?)";

    @Override
    public List<String> tables() {
        return List.of("CREATE TABLE history_values (id INT PRIMARY KEY, val INT NOT NULL)");
    }

    @Override
    public List<String> tableNames() {
        return List.of("history_values");
    }
}
