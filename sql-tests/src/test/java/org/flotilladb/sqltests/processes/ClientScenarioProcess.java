package org.flotilladb.sqltests.processes;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/**
 * Runs a {@link ClientScenario} in a process that the test kills. The process connects when it receives a byte on its standard
 * input, prints {@code ready}, and starts the scenario at the next byte.
 */
public final class ClientScenarioProcess {
    private static final int ATTEMPTS = 5;

    private ClientScenarioProcess() {}

    /** Arguments: the URL, the name of the scenario, and the number of its {@link ScenarioRows}. */
    public static void main(String[] args) throws Exception {
        System.in.read();
        try (Connection first = connect(args[0]);
                Connection second = connect(args[0])) {
            first.setAutoCommit(false);
            second.setAutoCommit(false);
            System.out.println("ready");
            System.in.read();
            ClientScenario.valueOf(args[1]).live(first, second, new ScenarioRows(Integer.parseInt(args[2])));
            // The last requests of an async commit follow its response, and the test may kill the process at them.
            System.in.read();
        }
    }

    /** On a busy machine the cluster may not respond for a long time. */
    private static Connection connect(String url) throws SQLException {
        for (int more = ATTEMPTS; ; more--) {
            try {
                return DriverManager.getConnection(url);
            } catch (SQLException e) {
                if (more == 1) {
                    throw e;
                }
            }
        }
    }
}
