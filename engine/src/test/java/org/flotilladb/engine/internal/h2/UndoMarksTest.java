package org.flotilladb.engine.internal.h2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import org.flotilladb.engine.internal.SqlFixture;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The mapping from H2's savepoints to positions in the write buffer. */
class UndoMarksTest {
    /** A connection may stay open for months, and each of its statements may be a transaction. */
    @ParameterizedTest
    @ValueSource(longs = {0, (1L << 23) - 1, (1L << 24) - 1, (1L << 32) - 1, (1L << 33) - 1, (1L << 33) + 5})
    void marksAreCorrectAfterAnyNumberOfTransactions(long transactions) throws SQLException {
        try (SqlFixture fixture = new SqlFixture()) {
            SessionLocal session =
                    (SessionLocal) ((JdbcConnection) fixture.session().connection()).getSession();
            SavepointPositions marks = new SavepointPositions(session.getId(), transactions);
            for (int i = 0; i < 3; i++) {
                marks.begin();
                assertEquals(-1, marks.end(-1));
                marks.wrote(session, 5, null);
                marks.wrote(session, 7, null);
                assertEquals(7, marks.end(-1));
            }
            session.rollback();
        }
    }
}
