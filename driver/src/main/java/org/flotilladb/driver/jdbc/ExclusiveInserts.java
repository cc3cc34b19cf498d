package org.flotilladb.driver.jdbc;

import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.OwnedJob;

/** Runs each call like a statement of its connection, so that no other one uses the session meanwhile. */
record ExclusiveInserts(FlotillaConnection connection, JobInserts ofSession) implements JobInserts {
    @Override
    public void commit(Insert insert, List<Object[]> rows, OwnedJob job, Function<List<RefusedRow>, byte[]> checkpoint)
            throws SQLException {
        connection.runExclusively(() -> {
            ofSession.commit(insert, rows, job, checkpoint);
            return null;
        });
    }

    @Override
    public Encoder encoder(Insert insert) throws SQLException {
        return connection.runExclusively(() -> ofSession.encoder(insert));
    }

    @Override
    public boolean commitRun(Insert insert, Encoder encoder, List<EncodedRow> rows, OwnedJob job, byte[] checkpoint)
            throws SQLException {
        return connection.runExclusively(() -> ofSession.commitRun(insert, encoder, rows, job, checkpoint));
    }
}
