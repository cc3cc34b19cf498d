package org.flotilladb.server.node.session;

import com.google.protobuf.ByteString;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.session.SqlFailures;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.JobCall;
import org.flotilladb.proto.JobState;
import org.flotilladb.proto.RefusedRows;
import org.flotilladb.proto.SessionResponse;
import org.jspecify.annotations.Nullable;

/** The job of the import that a client runs through its session. A session has one at a time. Used by one thread at a time. */
final class HostedImport {

    private static final int MAX_TEXT_CHARS = 8192;

    private final SqlSession session;
    private final Function<SessionResponse.Builder, ByteString> client;
    private volatile @Nullable OwnedJob job;

    HostedImport(SqlSession session, Function<SessionResponse.Builder, ByteString> client) {
        this.session = session;
        this.client = client;
    }

    /** Any thread. */
    boolean isRunning() {
        return job != null;
    }

    /** @param rows those of an insert */
    JobState run(JobCall call, List<Object[]> rows) throws SQLException {
        JobState.Builder state = JobState.newBuilder();
        OwnedJob own = job;
        if (own != null && own.id() != call.getId()) {
            own = null;
        }
        if (own != null && !call.getPhase().isEmpty()) {
            own.progress(shortened(call.getPhase()), call.getDone(), call.getTotal());
        }
        switch (call.getCallCase()) {
            case START -> state.setId(replace(session.jobs().start(JobKind.IMPORT, shortened(call.getStart()))));
            case RESUME -> state.setId(replace(session.jobs().resume(JobKind.IMPORT, shortened(call.getResume()))));
            case LIST_UNFINISHED ->
                session.jobs()
                        .unfinished(JobKind.IMPORT)
                        .forEach((description, checkpoint) -> state.addUnfinishedBuilder()
                                .setDescription(description)
                                .setCheckpoint(ByteString.copyFrom(checkpoint)));
            case READ_CHECKPOINT ->
                state.setCheckpoint(ByteString.copyFrom(required(own).checkpoint()));
            case SAVE -> required(own).save(call.getSave().toByteArray());
            case INSERT -> insert(required(own), call.getInsert(), rows);
            case FINISH -> required(own).finish();
            case FAIL -> {
                if (own != null) {
                    own.fail(shortened(call.getFail()));
                }
            }
            default -> close();
        }
        return state.build();
    }

    private void insert(OwnedJob own, JobCall.Rows call, List<Object[]> rows) throws SQLException {
        JobInserts.Insert insert = new JobInserts.Insert(call.getHead(), call.getRow());
        StatementSize.check(insert.sql(1));
        if (!rows.isEmpty()) {
            StatementSize.checkLength((long) insert.row().length() * JobInserts.rowsPerStatement(rows.get(0).length));
        }
        try (OwnedJob.Step step = own.step()) {
            session.jobInserts().commit(insert, rows, own, refused -> {
                RefusedRows.Builder question = RefusedRows.newBuilder();
                refused.forEach(row -> question.addIndexes(row.index()).addCauses(SqlFailures.encode(row.cause())));
                ByteString checkpoint =
                        client.apply(SessionResponse.newBuilder().setRefusedRows(question));
                if (checkpoint.isEmpty()) {
                    throw new KeySpaceException(FailureKind.REFUSED, "The client does not accept the batch.");
                }
                return checkpoint.toByteArray();
            });
        }
    }

    private static OwnedJob required(@Nullable OwnedJob own) throws SQLException {
        if (own == null) {
            throw new SQLException("The node that ran the job has ended.", "08006");
        }
        return own;
    }

    private static String shortened(String text) {
        return text.substring(0, Math.min(text.length(), MAX_TEXT_CHARS));
    }

    private long replace(@Nullable OwnedJob next) {
        OwnedJob former = job;
        job = next;
        if (former != null) {
            former.close();
        }
        return next == null ? 0 : next.id();
    }

    void close() {
        replace(null);
    }
}
