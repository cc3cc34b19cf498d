package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A process reads results of twice the size of its heap. */
@Tag("process")
class SmallHeapResultsTest {
    private static final int ROWS = 2000;
    private static final int ROW_CHARS = 64_000;

    @Test
    void resultsAreLargerThanTheHeap(@TempDir Path folder) throws Exception {
        try (JavaProcess process =
                JavaProcess.start(folder, List.of("-Xmx64m"), Work.class.getName(), List.of(), System.out::println)) {
            assertEquals(0, process.waitFor(300_000), process::toString);
        }
    }

    /** The rows are too few for H2's own limit. */
    public static final class Work {
        private Work() {}

        public static void main(String[] args) throws SQLException {
            try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:results");
                    Statement statement = connection.createStatement()) {
                statement.execute("CREATE TABLE t (id INT PRIMARY KEY, text VARCHAR)");
                statement.execute("INSERT INTO t SELECT x, SPACE(" + ROW_CHARS + ") FROM SYSTEM_RANGE(1, 20)");
                String query =
                        "SELECT x * 20 + id, text FROM SYSTEM_RANGE(0, " + (ROWS / 20 - 1) + ") LEFT JOIN t ON TRUE";
                for (boolean descends : new boolean[] {false, true}) {
                    int count = 0;
                    try (ResultSet rows = statement.executeQuery(query + (descends ? " ORDER BY 1 DESC" : ""))) {
                        for (; rows.next(); count++) {
                            assertEquals(descends ? ROWS - count : count + 1, rows.getInt(1));
                            assertEquals(ROW_CHARS, rows.getString(2).length());
                        }
                    }
                    assertEquals(ROWS, count);
                }
            }
        }
    }
}
