package org.flotilladb.driver.session;

import com.google.protobuf.ByteString;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.factory.WireValues;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.proto.JobCall;
import org.flotilladb.proto.JobState;
import org.flotilladb.proto.SessionRequest;
import org.h2.engine.Session;
import org.jspecify.annotations.Nullable;

/** The imports of a session at a node. The node owns the job, and the client reads the file. Used by one thread. */
final class RemoteJobs implements DatabaseJobs, JobInserts {

    private final SessionLink link;
    private final RemoteCalls calls;
    private final Session h2;

    RemoteJobs(SessionLink link, RemoteCalls calls, Session h2) {
        this.link = link;
        this.calls = calls;
        this.h2 = h2;
    }

    @Override
    public OwnedJob start(JobKind kind, String description) {
        return new JobAtNode(call(JobCall.newBuilder().setStart(description)).getId());
    }

    @Override
    public @Nullable OwnedJob resume(JobKind kind, String description) {
        long id = call(JobCall.newBuilder().setResume(description)).getId();
        return id == 0 ? null : new JobAtNode(id);
    }

    @Override
    public Map<String, byte[]> unfinished(JobKind kind) {
        Map<String, byte[]> checkpoints = new LinkedHashMap<>();
        for (JobState.Unfinished each :
                call(JobCall.newBuilder().setListUnfinished(true)).getUnfinishedList()) {
            checkpoints.put(each.getDescription(), each.getCheckpoint().toByteArray());
        }
        return checkpoints;
    }

    @Override
    public void commit(Insert insert, List<Object[]> rows, OwnedJob job, Function<List<RefusedRow>, byte[]> checkpoint)
            throws SQLException {
        calls.insert(
                ((JobAtNode) job).next(),
                insert,
                rows.stream().map(row -> WireValues.pack(row, h2)).toList(),
                checkpoint);
    }

    private JobState call(JobCall.Builder call) {
        try {
            return link.call(SessionRequest.newBuilder().setJob(call), SessionLink.Transfers.NONE)
                    .getJob();
        } catch (SQLException e) {
            FailureKind cancelled = FailureKind.CANCELLED;
            throw new KeySpaceException(
                    cancelled.sqlState().equals(e.getSQLState()) ? cancelled : FailureKind.REFUSED, e.getMessage(), e);
        }
    }

    private final class JobAtNode implements OwnedJob {
        /** What each call repeats. */
        private final JobCall.Builder known;

        JobAtNode(long id) {
            known = JobCall.newBuilder().setId(id);
        }

        JobCall.Builder next() {
            return known.clone();
        }

        @Override
        public long id() {
            return known.getId();
        }

        @Override
        public byte[] checkpoint() {
            return call(next().setReadCheckpoint(true)).getCheckpoint().toByteArray();
        }

        /** The node makes each insert a step. */
        @Override
        public Step step() {
            return () -> {};
        }

        @Override
        public void progress(String phase, long done, long total) {
            known.setPhase(phase).setDone(done).setTotal(total);
        }

        @Override
        public void save(KeyTransaction transaction, byte[] checkpoint) {
            throw new UnsupportedOperationException("the transactions of this job are at a node");
        }

        @Override
        public void save(byte[] checkpoint) {
            call(next().setSave(ByteString.copyFrom(checkpoint)));
        }

        @Override
        public void finish() {
            call(next().setFinish(true));
        }

        @Override
        public void fail(String message) {
            call(next().setFail(message));
        }

        @Override
        public void close() {
            try {
                call(next().setRelease(true));
            } catch (KeySpaceException e) {
                // The lease ends with the session.
            }
        }
    }
}
