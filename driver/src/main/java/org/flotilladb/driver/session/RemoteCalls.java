package org.flotilladb.driver.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.engine.factory.IndexInfo;
import org.flotilladb.engine.factory.SpooledPages;
import org.flotilladb.engine.factory.WireValues;
import org.flotilladb.engine.factory.WireValues.PageReader;
import org.flotilladb.engine.factory.WireValues.PageWriter;
import org.flotilladb.proto.ExecuteStatement;
import org.flotilladb.proto.JobCall;
import org.flotilladb.proto.MetadataCall;
import org.flotilladb.proto.ReadLob;
import org.flotilladb.proto.RefusedRows;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.StatementResult;
import org.h2.engine.CastDataProvider;
import org.h2.message.DbException;
import org.h2.result.ResultInterface;
import org.h2.value.Value;

/** Turns the values of a call into requests, and the responses into results of H2. It has the thread safety of its link. */
final class RemoteCalls {

    /** A larger LOB follows its statement in parts. */
    private static final int MAX_INLINE_LOB_BYTES = 1 << 20;

    /** Of a statement with the parameters that it contains. LOBs, texts and binary strings that do not fit follow it in parts. */
    private static final int MAX_PARAMETER_BYTES = 32 << 20;

    /** The items of a larger batch run one by one. */
    private static final int MAX_TOGETHER_BYTES = 8 << 20;

    /** @param rows of a query, or the generated keys */
    record CallResult(List<Long> counts, ResultInterface rows) {}

    private final SessionLink link;
    private final CastDataProvider provider;

    RemoteCalls(SessionLink link, CastDataProvider provider) {
        this.link = link;
        this.provider = provider;
    }

    /** Returns no counts if the items of a batch must run one by one. */
    CallResult execute(ExecuteStatement.Builder statement, List<Value[]> executions) throws SQLException {
        Call call = new Call();
        long sizeBytes = 0;
        for (Value[] parameters : executions) {
            ByteString row = call.encode(parameters);
            statement.addParameters(row);
            sizeBytes += row.size();
            if (executions.size() > 1 && (sizeBytes > MAX_TOGETHER_BYTES || !call.lobs.isEmpty())) {
                return call.result(StatementResult.getDefaultInstance());
            }
        }
        if (sizeBytes + statement.getSql().length() > MAX_PARAMETER_BYTES) {
            throw new SQLException(
                    "The statement has more than " + (MAX_PARAMETER_BYTES >> 20)
                            + " MB with its parameters: pass large values as streams.",
                    "54000");
        }
        return call.run(SessionRequest.newBuilder().setExecute(statement));
    }

    ResultInterface metadata(String method, Value[] arguments) throws SQLException {
        Call call = new Call();
        return call.run(SessionRequest.newBuilder()
                        .setMetadata(MetadataCall.newBuilder()
                                .setMethod(method)
                                .setNamesConstraints(IndexInfo.namesConstraints(method))
                                .setArguments(call.encode(arguments))))
                .rows;
    }

    /** See {@link JobInserts#commit}. */
    void insert(
            JobCall.Builder job,
            JobInserts.Insert insert,
            List<Value[]> rows,
            Function<List<RefusedRow>, byte[]> checkpoint)
            throws SQLException {
        RuntimeException[] thrown = new RuntimeException[1];
        Call call = new Call() {
            /** Without a checkpoint, the node commits nothing. */
            @Override
            public ByteString checkpoint(RefusedRows refused) {
                try {
                    return ByteString.copyFrom(checkpoint.apply(IntStream.range(0, refused.getIndexesCount())
                            .mapToObj(i ->
                                    new RefusedRow(refused.getIndexes(i), SqlFailures.decode(refused.getCauses(i))))
                            .toList()));
                } catch (RuntimeException e) {
                    thrown[0] = e;
                    return ByteString.EMPTY;
                }
            }
        };
        job.getInsertBuilder().setHead(insert.head()).setRow(insert.row());
        rows.forEach(row -> job.getInsertBuilder().addValues(call.encode(row)));
        try {
            link.call(SessionRequest.newBuilder().setJob(job), call);
        } catch (SQLException e) {
            if (thrown[0] != null) {
                throw thrown[0];
            }
            throw e;
        }
    }

    /** Returns a result without rows. */
    ResultInterface columns(ByteString columns) {
        return new Call()
                .result(StatementResult.newBuilder().setColumns(columns).build())
                .rows;
    }

    private ByteString readLob(ReadLob wanted) throws IOException {
        try {
            return link.call(SessionRequest.newBuilder().setReadLob(wanted), SessionLink.Transfers.NONE)
                    .getLobPart();
        } catch (SQLException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    private class Call implements SessionLink.Transfers {
        private final LobParts lobs = new LobParts();
        private SpooledPages pages = new SpooledPages();

        ByteString encode(Value[] row) {
            return UnsafeByteOperations.unsafeWrap(new PageWriter(MAX_INLINE_LOB_BYTES, lobs::add)
                    .add(row, row.length)
                    .take());
        }

        CallResult run(SessionRequest.Builder request) throws SQLException {
            try {
                return result(link.call(request, this).getResult());
            } catch (SQLException e) {
                pages.close();
                throw e;
            }
        }

        CallResult result(StatementResult result) {
            try {
                page(result.getLastPage());
            } catch (IOException e) {
                throw DbException.convertIOException(e, "the temporary file of a large result");
            }
            return new CallResult(
                    result.getCountsList(),
                    new RemoteRows(
                            WireValues.columns(result.getColumns().toByteArray()),
                            pages,
                            result.getRows(),
                            page -> new PageReader(
                                    page,
                                    provider,
                                    number -> LobParts.open(number, RemoteCalls.this::readLob),
                                    false)));
        }

        @Override
        public void attemptBegins() {
            pages.close();
            pages = new SpooledPages();
        }

        @Override
        public void page(ByteString rows) throws IOException {
            pages.add(rows.toByteArray());
        }

        @Override
        public ByteString lobPart(ReadLob wanted) throws IOException {
            return lobs.part(wanted);
        }
    }
}
