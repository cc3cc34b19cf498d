package org.flotilladb.postgres.session;

import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.catalog.CatalogLimits;
import org.flotilladb.postgres.sql.ClientText;
import org.flotilladb.postgres.sql.TypedSql;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.MessageInput;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Answers the messages of a client that has logged in. It runs on one thread, and any other may call the methods that cancel. */
public final class ClientSession implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ClientSession.class);

    private final Connection connection;
    private final MessageInput in;
    private final MessageOutput out;
    private final MemoryAccount memory;
    private final StatementPlanner planner;
    private final TransactionBlock transaction;
    private final SessionObjects objects;

    /** After an error in the extended protocol, the messages up to the next Sync are dropped. */
    private boolean awaitsSync;

    private long endedTransactions;

    public ClientSession(
            SessionLogin login, MessageInput in, MessageOutput out, MemoryAccount memory, CatalogLimits catalogLimits)
            throws SQLException {
        this.connection = login.connection();
        this.in = in;
        this.out = out;
        this.memory = memory;
        planner = new StatementPlanner(login, memory, out, catalogLimits);
        transaction = planner.transaction;
        objects = planner.objects;
    }

    /** Returns when the client says goodbye. An exception ends the connection, too. */
    public void serve() throws IOException, SQLException {
        ready();
        while (true) {
            memory.repayTo(0);
            ClientMessage message = in.read(MessageInput.MAX_MESSAGE_BYTES);
            if (message.type() == 'X') {
                return;
            }
            if (!awaitsSync || message.type() == 'S') {
                planner.forgetCancellation();
                respond(message);
            }
        }
    }

    private void respond(ClientMessage message) throws IOException, SQLException {
        boolean endsRound = message.type() == 'Q' || message.type() == 'S' || message.type() == 'F';
        awaitsSync = false;
        try {
            dispatch(message);
        } catch (SQLException e) {
            fail(ErrorTranslation.of(e), endsRound);
        } catch (RuntimeException | StackOverflowError e) {
            LOG.warn("A statement of a PostgreSQL client failed unexpectedly", e);
            fail(
                    new PgException("XX000", "the port has failed at this statement: report the error in its log"),
                    endsRound);
        }
        if (endedTransactions != transaction.endedCount()) {
            endedTransactions = transaction.endedCount();
            objects.closePortals();
        }
        if (endsRound) {
            ready();
        }
    }

    private void dispatch(ClientMessage message) throws IOException, SQLException {
        switch (message.type()) {
            case 'Q' -> query(message);
            case 'P' -> parse(message);
            case 'B' -> bind(message);
            case 'D' -> describe(message);
            case 'E' -> execute(message);
            case 'C' -> close(message);
            case 'H' -> out.flush();
            case 'S' -> transaction.endImplicit();
            case 'F' ->
                throw PgException.unsupported(
                        "the protocol for large objects and function calls", "use bytea, and SELECT");
            // A client may send the data of COPY before it has read the refusal.
            case 'd', 'c', 'f' -> {}
            default ->
                throw PgException.fatal(
                        "08P01",
                        "unknown message " + (int) message.type() + ": use a client for PostgreSQL's protocol 3");
        }
    }

    private void fail(PgException error, boolean endsRound) throws IOException, SQLException {
        if (error.isFatal()) {
            throw error;
        }
        String rest = transaction.hasDefined() ? ". The DDL before it in this transaction stays in effect" : "";
        if (!connection.isClosed()) {
            transaction.fail(error.getSQLState());
        }
        if (connection.isClosed() || error.getSQLState().equals("08003")) {
            throw PgException.fatal(error.getSQLState(), String.valueOf(error.getMessage()));
        }
        awaitsSync = !endsRound;
        out.error(
                rest.isEmpty() || error.getSQLState().equals("0A000")
                        ? error
                        : new PgException(error.getSQLState(), error.getMessage() + rest));
    }

    private void ready() throws IOException, PgException {
        planner.forgetCatalog();
        planner.settings.report(out);
        out.send('Z', new MessageBody().int8(transaction.status()));
        out.flush();
    }

    private void query(ClientMessage message) throws IOException, SQLException {
        List<TokenList> statements = ClientText.split(message.string(), planner.rules, memory);
        message.end();
        objects.closeStatement("");
        objects.closePortal("");
        if (statements.isEmpty()) {
            transaction.endImplicit();
            complete("");
        }
        for (int i = 0; i < statements.size(); i++) {
            StatementPlan plan = planner.plan(statements.get(i), List.of());
            ClientPortal portal = new ClientPortal(plan, List.of(), new BitSet(), memory);
            try {
                if (!plan.parameterOids().isEmpty()) {
                    throw new PgException("42P02", "the statement has parameters: send it with their values");
                }
                boolean isLast = i == statements.size() - 1;
                portal.start(isLast);
                if (plan.columns() != null) {
                    portal.describe(out);
                }
                String tag = portal.send(0, planner, out);
                if (isLast) {
                    transaction.endImplicit();
                }
                complete(tag);
            } finally {
                portal.close();
                plan.release();
            }
        }
    }

    private void parse(ClientMessage message) throws IOException, SQLException {
        String name = message.string();
        String sql = message.string();
        List<Integer> oids = new ArrayList<>();
        for (int count = message.count(Integer.BYTES); count > 0; count--) {
            oids.add(message.int32());
        }
        message.end();
        if (name.isEmpty()) {
            objects.closeStatement(name);
        }
        List<TokenList> statements = ClientText.split(sql, planner.rules, memory);
        if (statements.size() > 1) {
            throw new PgException("42601", "a prepared statement cannot have several commands: send them one by one");
        }
        StatementPlan plan = statements.isEmpty() ? SessionCommands.empty() : planner.plan(statements.get(0), oids);
        objects.addStatement(name, plan, 2L * message.sizeBytes());
        out.send('1');
    }

    private void bind(ClientMessage message) throws IOException, SQLException {
        String name = message.string();
        StatementPlan plan = runnable(objects.statement(message.string()));
        TypedSql sql = plan.sql();
        int expected = plan.parameterOids().size();
        BitSet binary = formats(message, expected);
        int count = message.count(Integer.BYTES);
        if (count != expected) {
            throw new PgException(
                    "08P01", "the statement has " + expected + " parameters, but the client has sent " + count);
        }
        long beforeBytes = memory.borrowedBytes();
        List<@Nullable Object> values = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            byte[] bytes = message.value();
            values.add(
                    bytes == null || sql == null
                            ? null
                            : sql.decode(i, bytes, binary.get(i), planner.settings.zone(), memory));
        }
        BitSet binaryColumns = formats(
                message, Objects.requireNonNullElse(plan.columns(), List.of()).size());
        message.end();
        if (name.isEmpty()) {
            objects.closePortal(name);
        }
        long sizeBytes = 2L * message.sizeBytes() + 64L * count + memory.borrowedBytes() - beforeBytes;
        memory.repayTo(0);
        objects.addPortal(name, new ClientPortal(plan, values, binaryColumns, memory), sizeBytes);
        out.send('2');
    }

    /** Returns the values in binary form. One code stands for all values, and none for text. */
    private static BitSet formats(ClientMessage message, int values) throws PgException {
        int count = message.count(Short.BYTES);
        BitSet binary = new BitSet();
        for (int i = 0; i < count; i++) {
            int code = message.int16();
            if (code > 1 || (count > 1 && count != values)) {
                throw new PgException("08P01", "the formats of the message Bind do not fit its " + values + " values");
            }
            binary.set(i, count == 1 ? values : i + 1, code == 1);
        }
        return binary;
    }

    private void describe(ClientMessage message) throws IOException, SQLException {
        if (isAboutPortal(message)) {
            objects.portal(message.string()).describe(out);
            return;
        }
        StatementPlan plan = objects.statement(message.string());
        List<Integer> oids = plan.parameterOids();
        MessageBody description = new MessageBody().int16(oids.size());
        oids.forEach(description::int32);
        out.send('t', description);
        ClientPortal.describe(plan.columns(), new BitSet(), out);
    }

    private void execute(ClientMessage message) throws IOException, SQLException {
        ClientPortal portal = objects.portal(message.string());
        int maxRows = message.int32();
        message.end();
        runnable(portal.plan);
        portal.start(transaction.status() == 'I' && in.isSyncNext());
        complete(portal.send(maxRows, planner, out));
    }

    private void close(ClientMessage message) throws IOException, SQLException {
        if (isAboutPortal(message)) {
            objects.closePortal(message.string());
        } else {
            objects.closeStatement(message.string());
        }
        out.send('3');
    }

    /** @param tag null if the portal is suspended */
    private void complete(@Nullable String tag) throws IOException {
        if (tag == null || tag.isEmpty()) {
            out.send(tag == null ? 's' : 'I');
        } else {
            out.send('C', new MessageBody().string(tag));
        }
    }

    private static boolean isAboutPortal(ClientMessage message) throws PgException {
        int kind = message.int8();
        if (kind != 'P' && kind != 'S') {
            throw new PgException("08P01", "the message " + message.type() + " must name a statement or a portal");
        }
        return kind == 'P';
    }

    private StatementPlan runnable(StatementPlan plan) throws PgException {
        if (!plan.endsFailure()) {
            transaction.checkNotFailed();
        }
        return plan;
    }

    /** Ends the running statement with an error. */
    public void cancel() {
        planner.cancel();
    }

    /** The driver ignores a cancellation just before its statement starts, so the port repeats it. */
    public void repeatCancellation() {
        planner.repeatCancellation();
    }

    /** Leaves the JDBC connection open. */
    @Override
    public void close() throws SQLException {
        planner.close();
    }
}
