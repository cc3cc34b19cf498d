package org.flotilladb.server.node.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.jdbc.HostedSession;
import org.flotilladb.driver.jdbc.HostedSession.KeyColumns;
import org.flotilladb.driver.jdbc.HostedSession.UpdateResult;
import org.flotilladb.driver.keyspace.HostedGuards;
import org.flotilladb.driver.keyspace.MarkerGate;
import org.flotilladb.driver.session.LobParts;
import org.flotilladb.engine.MovableSession;
import org.flotilladb.engine.MovableSession.KeptState;
import org.flotilladb.engine.SessionControl;
import org.flotilladb.engine.factory.LobValues;
import org.flotilladb.engine.factory.WireValues;
import org.flotilladb.engine.factory.WireValues.PageReader;
import org.flotilladb.engine.factory.WireValues.PageWriter;
import org.flotilladb.engine.factory.WireValues.WireColumn;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.ExecuteStatement;
import org.flotilladb.proto.OpenSession;
import org.flotilladb.proto.OpenedSession;
import org.flotilladb.proto.SessionAction;
import org.flotilladb.proto.SessionRequest;
import org.flotilladb.proto.SessionResponse;
import org.flotilladb.proto.SessionSnapshot;
import org.flotilladb.proto.StatementResult;
import org.flotilladb.proto.StatementShape;
import org.flotilladb.region.client.CommitMarkers.CommitMarker;
import org.flotilladb.server.node.session.HostedDatabases.Admitted;
import org.h2.engine.Session;
import org.h2.result.ResultInterface;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Runs the requests of one session on the engine, and builds their responses. Used by one thread at a time, except where stated. */
final class SessionOperations implements MarkerGate.Announcements {

    /** A client that stops reading leaves one page of each session in the buffers of the network. */
    private static final int PAGE_BYTES = 128 << 10;

    /** Half a frame. */
    private static final int MAX_MESSAGE_BYTES = 32 << 20;

    /** A larger LOB is not on the heap, and stays here until the client reads it. */
    private static final int MAX_INLINE_LOB_BYTES = LobValues.MAX_MEMORY_BYTES;

    private static final int MAX_NAME_CHARS = 200;
    private static final long LOB_LIFE_NS = 600_000_000_000L;

    private final Admitted admitted;
    private final MovableSession session;
    private final HostedSession statements;
    private final MarkerGate gate;
    private final HostedImport job;

    /** Sends a question, and returns the answer. Throws a KeySpaceException if the operation must end. */
    private final Function<SessionResponse.Builder, ByteString> client;

    private LobParts lobs = new LobParts();
    private long lobsUsedNs;

    /** Of the running operation, once it is known. */
    private @Nullable StatementResult result;

    private @Nullable KeptState sentState;
    private SessionSnapshot sentSnapshot = SessionSnapshot.getDefaultInstance();
    private @Nullable CommitMarker sentMarker;
    private @Nullable CommitMarker sentTicket;

    SessionOperations(Admitted admitted, Function<SessionResponse.Builder, ByteString> client) throws SQLException {
        this.admitted = admitted;
        this.session = admitted.session();
        this.statements = new HostedSession(session, admitted.keySpace());
        this.client = client;
        this.gate = new MarkerGate(admitted.keySpace(), this);
        this.job = new HostedImport(session, client);
        session.useGate(gate);
    }

    void supervise(String clientProcess, Runnable cancelled, Consumer<String> terminate) {
        session.supervise(new SessionControl(
                clientProcess.substring(0, Math.min(clientProcess.length(), MAX_NAME_CHARS)),
                () -> {
                    cancelled.run();
                    statements.cancel();
                },
                terminate));
    }

    /** Completes the opening of the session. */
    SessionResponse.Builder open(OpenSession request, List<String> nodes) throws SQLException {
        if (request.hasSnapshot()) {
            SessionSnapshot snapshot = request.getSnapshot();
            session.setAutoCommit(true);
            session.setTransactionIsolation(snapshot.getIsolation());
            session.restore(new KeptState(
                    snapshot.getSettings().toByteArray(), snapshot.getCounters().toByteArray(), ""));
            session.setAutoCommit(snapshot.getAutoCommit());
        }
        Session.StaticSettings names = statements.h2().getStaticSettings();
        String better = gate.betterNode(!request.hasSnapshot());
        return SessionResponse.newBuilder()
                .setBetterNode(better == null ? "" : better)
                .setOpened(OpenedSession.newBuilder()
                        .setLogin(admitted.tokens().sealLogin(session.login()))
                        .setDatabase(session.database())
                        .setCatalog(statements.catalog())
                        .setNamesToUpper(names.databaseToUpper)
                        .setNamesToLower(names.databaseToLower)
                        .setNamesIgnoreCase(names.caseInsensitiveIdentifiers)
                        .setZeroBasedEnums(statements.h2().zeroBasedEnums())
                        .setAllowsJava(admitted.allowsJava())
                        .setWarning(admitted.warning())
                        .addAllNodes(nodes));
    }

    /** The client forgets these settings with any final response, so they come first. */
    void applySettings(SessionRequest request) throws SQLException {
        gate.operationBegins(false, false);
        gate.guards().operationBegins(request);
        if (request.hasAutoCommit()) {
            statements.connection().setAutoCommit(request.getAutoCommit());
        }
        if (request.hasIsolation()) {
            statements.connection().setTransactionIsolation(request.getIsolation());
        }
    }

    SessionResponse.Builder run(SessionRequest request) throws SQLException, IOException {
        boolean isCommit = request.getAction() == SessionAction.SESSION_COMMIT;
        gate.operationBegins(
                request.getExecute().getKind() == ExecuteStatement.Kind.UPDATE && session.getAutoCommit(), isCommit);
        result = isCommit ? StatementResult.getDefaultInstance() : null;
        SessionResponse.Builder response = SessionResponse.newBuilder();
        return switch (request.getCommandCase()) {
            case EXECUTE -> response.setResult(execute(request.getExecute()));
            case DESCRIBE -> response.setShape(describe(request.getDescribe()));
            case METADATA ->
                response.setResult(statements.<StatementResult>metadata(
                        request.getMetadata().getMethod(),
                        decode(request.getMetadata().getArguments()),
                        request.getMetadata().getNamesConstraints(),
                        rows -> send(rows, true).build()));
            case READ_LOB -> {
                lobsUsedNs = System.nanoTime();
                yield response.setLobPart(lobs.part(request.getReadLob()));
            }
            case FIND_OUTCOME ->
                response.setIsCommitted(gate.isCommitted(admitted.tokens().marker(request.getFindOutcome())));
            case JOB -> {
                List<Object[]> rows = new ArrayList<>();
                for (ByteString row : request.getJob().getInsert().getValuesList()) {
                    rows.add(WireValues.unpack(decode(row)));
                }
                yield response.setJob(job.run(request.getJob(), rows));
            }
            case ACTION -> {
                switch (request.getAction()) {
                    case SESSION_COMMIT -> statements.connection().commit();
                    case SESSION_ROLLBACK -> statements.connection().rollback();
                    default -> statements.validate();
                }
                yield response;
            }
            default -> throw new SQLException("This node does not know the request: upgrade it.", "HYC00");
        };
    }

    private StatementShape describe(String sql) throws SQLException {
        StatementSize.check(sql);
        HostedSession.StatementTypes types = statements.describe(sql);
        return StatementShape.newBuilder()
                .setIsQuery(types.columns() != null)
                .setParameterCount(types.parameters().size())
                .setParameters(encode(types.parameters()))
                .setColumns(encode(types.columns() == null ? List.of() : types.columns()))
                .build();
    }

    private StatementResult execute(ExecuteStatement statement) throws SQLException {
        String sql = statement.getSql();
        StatementSize.check(sql);
        List<Value[]> executions = new ArrayList<>();
        for (ByteString parameters : statement.getParametersList()) {
            executions.add(decode(parameters));
        }
        if (statement.getKind() == ExecuteStatement.Kind.QUERY) {
            return statements.query(
                    sql,
                    executions.isEmpty() ? null : executions.get(0),
                    statement.getMaxRows(),
                    rows -> send(rows, true).build());
        }
        KeyColumns keys = statement.hasKeys()
                ? new KeyColumns(
                        statement.getKeys().getNamesList(), statement.getKeys().getPositionsList())
                : null;
        boolean hasRun = statements.update(sql, executions, keys, this::updated);
        return hasRun && result != null ? result : StatementResult.getDefaultInstance();
    }

    /** The keys travel with the announcement of the commit, so they are one page. */
    private void updated(@Nullable UpdateResult update) {
        if (update == null) {
            result = null;
            return;
        }
        StatementResult.Builder next =
                update.keys() == null ? StatementResult.newBuilder() : send(update.keys(), false);
        for (long count : update.counts()) {
            next.addCounts(count);
        }
        result = next.build();
    }

    private Value[] decode(ByteString row) throws SQLException {
        WireValues.LobSource source = number -> LobParts.open(
                number, wanted -> client.apply(SessionResponse.newBuilder().setWantedLob(wanted)));
        return new PageReader(row.toByteArray(), statements.h2(), source, true).next();
    }

    private static ByteString encode(List<WireColumn> columns) {
        return UnsafeByteOperations.unsafeWrap(WireValues.encode(columns));
    }

    /** Sends all pages but the last, each when the client has taken the one before. */
    private StatementResult.Builder send(ResultInterface rows, boolean inPages) {
        PageWriter page = new PageWriter(MAX_INLINE_LOB_BYTES, lob -> {
            lobsUsedNs = System.nanoTime();
            return lobs.add(lob);
        });
        long count = 0;
        for (int columns = rows.getVisibleColumnCount(); rows.next(); count++) {
            if (inPages && page.sizeBytes() >= PAGE_BYTES) {
                var unused = client.apply(
                        SessionResponse.newBuilder().setPage(UnsafeByteOperations.unsafeWrap(page.take())));
            }
            if (page.add(rows.currentRow(), columns).sizeBytes() > MAX_MESSAGE_BYTES) {
                throw new KeySpaceException(
                        FailureKind.TOO_LARGE,
                        (inPages ? "A row of the result has" : "The generated keys have") + " more than "
                                + (MAX_MESSAGE_BYTES >> 20) + " MB: ask for less at a time.");
            }
        }
        return StatementResult.newBuilder()
                .setColumns(encode(WireColumn.of(rows)))
                .setLastPage(UnsafeByteOperations.unsafeWrap(page.take()))
                .setRows(count);
    }

    // ---- commits ---------------------------------------------------------------------------------------------------

    @Override
    public boolean hasTicketResult() {
        return result != null
                && result.getCountsCount() == 1
                && result.getCounts(0) == 1
                && result.getColumns().isEmpty();
    }

    @Override
    public boolean announceCommit(CommitMarker marker) {
        if (result != null) {
            var unused = client.apply(SessionResponse.newBuilder()
                    .setAnnouncedCommit(result)
                    .setMarker(admitted.tokens().seal(marker)));
        }
        return result != null;
    }

    @Override
    public void announceEffects() {
        var unused = client.apply(SessionResponse.newBuilder().setAnnouncedEffects(true));
    }

    // ---- state -----------------------------------------------------------------------------------------------------

    /** Adds to a final response what the client needs to continue at another node. */
    @SuppressWarnings("ReferenceEquality") // The same object means that nothing has changed.
    void complete(SessionResponse.Builder response) throws SQLException {
        result = null;
        response.setInTransaction(session.inTransaction()).setCatalogVersion(session.catalogVersion());
        gate.guards().operationEnds(response);
        KeptState state = session.keptState();
        if (state != sentState
                || session.getAutoCommit() != sentSnapshot.getAutoCommit()
                || session.getTransactionIsolation() != sentSnapshot.getIsolation()) {
            sentState = state;
            SessionSnapshot snapshot = snapshot(state);
            if (!snapshot.equals(sentSnapshot)) {
                sentSnapshot = snapshot;
                response.setSnapshot(snapshot);
            }
        }
        CommitMarker marker = gate.marker();
        if (marker != sentMarker) {
            sentMarker = marker;
            response.setMarker(admitted.tokens().seal(marker));
        }
        CommitMarker ticket = gate.ticket();
        if (ticket != sentTicket) {
            sentTicket = ticket;
            response.setTicket(admitted.tokens().seal(ticket));
        }
        if (!lobs.isEmpty() && !hasLobs()) {
            lobs = new LobParts();
        }
        String better = isPinned() || isInUse() ? null : gate.betterNode(false);
        if (better != null) {
            response.setBetterNode(better);
        }
    }

    private SessionSnapshot snapshot(KeptState state) throws SQLException {
        Session h2 = statements.h2();
        return SessionSnapshot.newBuilder()
                .setAutoCommit(session.getAutoCommit())
                .setIsolation(session.getTransactionIsolation())
                .setSchema(h2.getCurrentSchemaName())
                .setTimeZone(h2.currentTimeZone().getId())
                .setMode(h2.getMode().getName())
                .setSettings(UnsafeByteOperations.unsafeWrap(state.settings()))
                .setCounters(UnsafeByteOperations.unsafeWrap(state.counters()))
                .setPinnedBy(state.pinnedBy())
                .build();
    }

    boolean isPinned() {
        return !sentSnapshot.getPinnedBy().isEmpty();
    }

    /** Whether the client runs a job, or may still read LOBs of its results. */
    boolean isInUse() {
        return job.isRunning() || hasLobs();
    }

    private boolean hasLobs() {
        return !lobs.isEmpty() && System.nanoTime() - lobsUsedNs < LOB_LIFE_NS;
    }

    boolean getAutoCommit() {
        return session.getAutoCommit();
    }

    /** Any thread. */
    HostedGuards guards() {
        return gate.guards();
    }

    /** Any thread. */
    void cancel() {
        statements.cancel();
    }

    /** Any thread. */
    void abandon() {
        guards().abandon();
        session.abandon();
    }

    /** Any thread. */
    void throttle(int pauseMs) {
        session.throttle(pauseMs);
    }

    void close() throws SQLException {
        try {
            job.close();
            statements.close();
        } finally {
            admitted.release().run();
        }
    }
}
