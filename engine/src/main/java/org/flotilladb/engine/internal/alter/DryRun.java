package org.flotilladb.engine.internal.alter;

import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.catalog.DdlObserver;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.sequence.CurrentValues;
import org.flotilladb.engine.internal.sequence.SequenceBlocks;
import org.flotilladb.engine.internal.sequence.SequenceTurns;
import org.flotilladb.engine.internal.statement.SequenceRequest;
import org.flotilladb.engine.internal.statement.StatementAnalyzer;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcConnection;
import org.h2.message.DbException;
import org.h2.schema.Sequence;

/**
 * The database on a {@link ScratchKeySpace}, with a session of the job's user. H2 runs DDL statements here, checks the
 * user's rights, and computes the new catalog. Its objects then convert and check the rows. Used by one thread.
 */
final class DryRun implements AutoCloseable {

    private final long databaseId;
    private final CatalogCopy catalog;
    private final ScratchKeySpace space;
    private final FlotillaDatabase database;
    private final SqlSession session;
    private final StatementWatcher watcher;

    /** The keys of the sequences that the statements have created, restarted or dropped. */
    private final TreeSet<byte[]> ownSequences = new TreeSet<>(Arrays::compareUnsigned);

    /** The ids of the sequences from which the expressions of the statements take values. */
    private final Set<Integer> namedSequences = new TreeSet<>();

    private boolean sharesSequences = true;
    private Instant time = Instant.now();

    /** @param reader reads the catalog */
    DryRun(FlotillaDatabase real, KeyTransaction reader, ChangeCheckpoint state) throws SQLException {
        this.databaseId = real.id();
        this.catalog = new CatalogCopy(databaseId, reader);
        this.space = new ScratchKeySpace(
                real.keySpace(), catalog.forDryRun(state.newTable, state.idsAbove), state.mayKeepRows);
        this.watcher = new StatementWatcher(state.allowsMainColumn);
        this.database = real.openOn(space, state.statement.urlSettings());
        boolean isOpen = false;
        try {
            database.lobs().cleaner().close();
            this.session = database.connectToAccount(state.statement.user());
            state.statement.applyTo(h2());
            isOpen = true;
        } finally {
            if (!isOpen) {
                database.close();
            }
        }
    }

    /**
     * Opens a dry run whose results are never stored. Its expressions take their values from copies of the sequences. Its functions read the
     * real rows from the beginning, because H2 replaces a deterministic call by its result.
     */
    static DryRun forCheck(FlotillaDatabase real, KeyTransaction snapshot, ChangeCheckpoint state) throws SQLException {
        DryRun run = new DryRun(real, snapshot, state);
        run.sharesSequences = false;
        run.space.connectFunctions(snapshot);
        run.setIncomplete(List.of(CatalogKeys.tablePrefix(real.id(), state.newTable)));
        return run;
    }

    SessionLocal h2() {
        try {
            return (SessionLocal) ((JdbcConnection) session.connection()).getSession();
        } catch (SQLException e) {
            throw DbException.convert(e);
        }
    }

    StatementWatcher watcher() {
        return watcher;
    }

    /** Returns the present tables, by their numbers. */
    Map<Long, KeySpaceTable> tables() {
        Map<Long, KeySpaceTable> tables = new TreeMap<>();
        KeySpaceTable.all(h2()).forEach(table -> tables.put(table.physicalId(), table));
        return tables;
    }

    /** Returns the numbers of the tables whose writers a real run would have fenced. */
    Set<Long> fencedTables() {
        int at = CatalogKeys.tables(databaseId).length;
        return space.fences().stream()
                .map(prefix -> KeyBytes.numberAt(prefix, at))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** Returns the record of the order of texts, which the first index on texts creates, or null. */
    byte[] textOrder() {
        return space.keys().get(CatalogKeys.keyRules(databaseId));
    }

    /** Makes each later statement or evaluation fail with {@link IncompleteKeysRead} if it reads real keys with these prefixes. */
    void setIncomplete(List<byte[]> prefixes) {
        space.setIncomplete(prefixes);
    }

    /** Sets CURRENT_TIMESTAMP for all later evaluations, which are parts of one statement. */
    void setTime(Instant ofStatement) {
        time = ofStatement;
    }

    /** Returns the last values of sequences, as {@link CurrentValues} writes them. */
    byte[] currentValues() {
        RowWriter out = new RowWriter();
        CurrentValues.write(h2(), out);
        return out.toBytes();
    }

    /** Runs a DDL statement on empty tables. */
    void execute(String sql) throws SQLException {
        CatalogMirror.of(h2()).setObserver(watcher);
        SequenceRequest named = session.execute(
                        null, connection -> StatementAnalyzer.describe((JdbcConnection) connection, sql))
                .sequences();
        if (named != null) {
            named.sequences().forEach(sequence -> namedSequences.add(sequence.getId()));
        }
        try {
            session.execute(sql, connection -> {
                try (Statement statement = connection.createStatement()) {
                    return statement.execute(sql);
                }
            });
        } finally {
            space.checkReads();
        }
        CatalogMirror.of(h2()).setObserver(DdlObserver.NONE);
        // The statement may have retired its mirror. The session moves with its next statement.
        session.execute(null, connection -> null);
        ownSequences.addAll(changedKeys(CatalogKeys.sequences(databaseId)));
    }

    private Set<byte[]> changedKeys(byte[] prefix) {
        TreeSet<byte[]> keys = new TreeSet<>(Arrays::compareUnsigned);
        keys.addAll(catalog.withPrefix(prefix).keySet());
        keys.addAll(CatalogCopy.withPrefix(space.keys(), prefix).keySet());
        keys.removeIf(key -> Arrays.equals(catalog.get(key), space.keys().get(key)));
        return keys;
    }

    /**
     * Runs work that evaluates expressions or queries with {@link #h2}. The work runs once.
     *
     * @param reader reads the rows of all tables
     */
    <T> T evaluate(KeyTransaction reader, SqlSession.SqlWork<T> work) throws SQLException {
        Map<byte[], byte[]> sequences = catalog.withPrefix(CatalogKeys.sequences(databaseId));
        space.connect(reader, key -> sharesSequences && sequences.containsKey(key) && !ownSequences.contains(key));
        try {
            return session.execute(null, connection -> {
                H2Sessions.setTime(h2(), time);
                SequenceBlocks blocks = CatalogMirror.of(h2()).sequences();
                List<Sequence> used = namedSequences.stream()
                        .map(blocks::byId)
                        .filter(Objects::nonNull)
                        .toList();
                try (SequenceTurns.Turn turn =
                        used.isEmpty() ? null : blocks.turn(h2(), used, SequenceRequest.Values.MANY)) {
                    return work.run(connection);
                } catch (SQLException e) {
                    // The session would run the work again after some SQLExceptions.
                    throw DbException.convert(e);
                }
            });
        } finally {
            session.rollback();
            // This error replaces that of a wrong result.
            space.checkReads();
        }
    }

    /** Returns the records of the new sequences, which are beyond all values taken so far. */
    List<byte[]> newSequences() {
        return ownSequences.stream()
                .map(space.keys()::get)
                .filter(Objects::nonNull)
                .toList();
    }

    /** Ends the use of sequences without a gap. Nothing may be evaluated afterwards. */
    void returnUnusedValues() {
        CatalogMirror.of(h2()).sequences().returnAll();
    }

    /** Continues the new sequences where another dry run of the same statement has stopped. */
    void continueSequences(List<byte[]> records) {
        Iterator<byte[]> next = records.iterator();
        ownSequences.stream()
                .filter(key -> space.keys().containsKey(key) && next.hasNext())
                .forEach(key -> space.keys().put(key, next.next()));
    }

    /** Writes the changes of the catalog to the real key space. The transaction has locked the catalog before this dry run. */
    void writeCatalog(CatalogEdit edit, long tableNumber) {
        TreeSet<byte[]> keys = new TreeSet<>(ownSequences);
        Stream.of(
                        CatalogKeys.catalogRows(databaseId),
                        CatalogKeys.mainColumnRefused(databaseId, tableNumber),
                        CatalogKeys.keyRules(databaseId))
                .forEach(prefix -> keys.addAll(changedKeys(prefix)));
        keys.forEach(key -> edit.write(key, catalog.get(key), space.keys().get(key)));
    }

    @Override
    public void close() {
        session.close();
        database.close();
    }
}
