package org.flotilladb.engine.internal.txn;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.fails;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.SqlFixture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** H2 keeps prepared transactions in its own store, which does not survive the end of the process. */
class TwoPhaseCommitTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "PREPARE COMMIT x",
                "/* first */ prepare -- then\n commit x",
                "INSERT INTO t VALUES (2); PREPARE COMMIT x"
            })
    void prepareCommitIsRejectedAndTransactionStaysOpen(String sql) throws SQLException {
        try (SqlFixture fixture = new SqlFixture()) {
            SqlSession session = fixture.session();
            run(session, "CREATE TABLE t (id INT)", "SET AUTOCOMMIT OFF", "INSERT INTO t VALUES (1)");
            assertEquals("HYC00", fails(session, sql).getSQLState());
            run(session, "COMMIT");
            check(fixture.session(), "SELECT id FROM t", "1");
        }
    }

    @Test
    void literalsAndCommentsMayContainPrepareCommit() throws SQLException {
        try (SqlFixture fixture = new SqlFixture()) {
            SqlSession session = fixture.session();
            check(session, "SELECT '; PREPARE COMMIT x' /* ; PREPARE COMMIT x */", "; PREPARE COMMIT x");
        }
    }
}
