package org.flotilladb.engine.internal.h2;

import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.command.Command;
import org.h2.command.Prepared;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How often a statement is planned again in a cluster, where each search has the price of a request. */
class PlanRenewalTest {
    private static final int EXECUTIONS = 500;

    /** A scan of the table is estimated at 0.6 ms, and 20 ms pay for a plan. */
    @ParameterizedTest
    @CsvSource({"id = 7, 0", "agent = 7, 0", "state = 7, 15"})
    void onlyWorkOnRowsPaysForANewPlan(String condition, int expected) throws SQLException {
        try (SqlFixture sql = new SqlFixture()) {
            SqlSession session = sql.session();
            run(
                    session,
                    "CREATE TABLE t(id INT PRIMARY KEY, agent INT, state INT) AS SELECT x, x, x FROM SYSTEM_RANGE(1, 1000)",
                    "CREATE INDEX ON t(agent)");
            String text = "SELECT * FROM t WHERE " + condition;
            PreparedStatement query = session.execute(text, connection -> connection.prepareStatement(text));
            Prepared plan = CommandTree.first((Command) H2Fields.COMMAND.get(query));

            int renewals = 0;
            for (int i = 0; i < EXECUTIONS; i++) {
                session.execute(text, connection -> query.executeQuery().next());
                // See PlanState.planAgain.
                renewals += H2Fields.SCANNED_ROWS.get(plan).equals(0) ? 1 : 0;
            }
            assertEquals(expected, renewals);
        }
    }
}
