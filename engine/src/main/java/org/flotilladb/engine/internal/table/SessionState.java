package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.catalog.DdlGate;
import org.flotilladb.engine.internal.catalog.DdlStatement;
import org.flotilladb.engine.internal.catalog.NewestReadState;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.catalog.StatementPass;
import org.flotilladb.engine.internal.catalog.TableNumbers;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.internal.h2.ReadExplanations;
import org.flotilladb.engine.internal.h2.SavepointPositions;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.SubqueryResults;
import org.flotilladb.engine.internal.h2.TransactionModes;
import org.flotilladb.engine.internal.h2.WrittenTables;
import org.flotilladb.engine.internal.statistics.LiveStatistics;
import org.flotilladb.engine.internal.statistics.RowCounts;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.Staleness;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.command.Command;
import org.h2.engine.SessionLocal;
import org.h2.mvstore.tx.Transaction;

/**
 * Connects one session of H2 with the key space. Each transaction of H2 that uses a table has a transaction on the key
 * space, which ends with it. If H2 rolls back to a savepoint, {@link SavepointPositions} tells how many writes are left, and the
 * next access undoes the others. Used by the thread of the session, except {@link #abandon}.
 */
public final class SessionState {
    private final MirrorContext mirror;
    /** The transaction of H2 to which {@link #transaction} belongs. Null: none. */
    private Transaction h2Transaction;

    private KeyTransaction transaction;
    /**
     * A transaction that has a timestamp, and that no table has used so far. The next statement may continue with it.
     */
    private KeyTransaction prepared;
    /** Whether {@link #prepared} has locked the catalog for a DDL statement. */
    private boolean preparedDdl;

    /** Whether each statement reads at a new timestamp. */
    private boolean readCommitted;
    /** Whether the transaction ends with its statement, because of autocommit. */
    private boolean single;
    /** Whether a statement has read in the transaction. */
    private boolean started;

    private final SavepointPositions marks;
    private boolean newStatement = true;
    private Command lastCommand;
    /** The position in the write buffer after the first change of the catalog. -1: none. */
    private long catalogMark = -1;
    /** The DDL statement of this transaction, after it has locked the catalog. Null before. */
    private SchemaChange definition;
    /** Whether a change of the catalog was undone. The objects of H2 may still contain it. */
    private boolean catalogUndone;
    /** Whether the objects of the mirror do not fit the catalog after the commit. */
    private boolean retiresMirror;
    /** Whether H2 has committed within a DDL statement. The transaction on the key space ends with the statement. */
    private boolean held;

    /** The position in the write buffer at the last such commit. */
    private long heldMark;

    private long commits;
    /** Whether the writes of one row are in progress, so that {@link #marks} does not know them yet. */
    private boolean writing;

    private final SchemaCheck schema;
    private final KeyLocks locks = new KeyLocks(this);
    private final RowCounts rowCounts = new RowCounts();
    private final InsertChecks checks = new InsertChecks(this);
    private final TakenSequenceValues given;
    private final WrittenTables written = new WrittenTables();
    private final TableNumbers tableNumbers;

    private final NewestReadState newest;
    private final StatementPass pass;
    /** How old the rows may be that queries of the session read. */
    private Staleness staleness = new Staleness();

    private final SubqueryResults subqueries = new SubqueryResults();
    final JoinReadAhead joinReads;

    SessionState(MirrorContext mirror, SavepointPositions marks) {
        this.mirror = mirror;
        this.marks = marks;
        this.joinReads = new JoinReadAhead(!mirror.keySpace().isOfThisProcess());
        this.schema = new SchemaCheck(mirror.catalogVersion());
        this.given = new TakenSequenceValues(mirror);
        this.pass = new StatementPass(mirror.catalogVersion());
        this.newest = new NewestReadState(mirror.catalogVersion());
        this.tableNumbers = new TableNumbers(mirror.tableResources());
    }

    SavepointPositions marks() {
        return marks;
    }

    /** Returns whether the transaction has writes or locks. */
    public boolean hasWrites() {
        return transaction != null && transaction.hasWrites();
    }

    public boolean inTransaction() {
        return transaction != null;
    }

    /** Returns the sequence values that the current statement has taken. */
    public TakenSequenceValues given() {
        return given;
    }

    /** Returns the locks of the keys that the statements of the session write. */
    public KeyLocks locks() {
        return locks;
    }

    /**
     * Returns whether new keys are locked before the insert. A DDL statement needs no locks, because it has fenced the
     * table.
     */
    boolean locksNewKeys() {
        return !single && definition == null;
    }

    /** Makes the next access of the current statement read at a new timestamp. */
    void renewTimestamp() {
        newStatement = true;
    }

    /** Returns how the current statement reads the newest versions. */
    public NewestReadState newest() {
        return newest;
    }

    /** Ends a statement that could read the newest versions. Returns whether it has read them. */
    public boolean endNewest() {
        joinReads.clear();
        return newest.end(transaction);
    }

    /** Returns the postponed checks of inserted rows. */
    public InsertChecks checks() {
        return checks;
    }

    /** Returns how the current statement has passed the gate of the mirror. */
    public StatementPass pass() {
        return pass;
    }

    /** Returns the DDL statement of the current transaction, or null. */
    public SchemaChange definition() {
        return definition;
    }

    /**
     * Returns the pass of a DDL statement that has changed nothing so far, and can let open transactions continue.
     * Null: none.
     */
    DdlGate.Pass mayStepAside() {
        return pass.runsExclusively() && catalogMark < 0 ? pass.ofGate() : null;
    }

    // ---- the beginning of a statement -------------------------------------------------------------------------------

    /** Called before each statement. Its reads see everything that is committed now. */
    public void statementBegins() {
        subqueries.statementBegins(mirror.database());
        given.clear();
        newStatement = true;
    }

    /** Takes a timestamp for the next statement, if no transaction is open. */
    public void prepare(SessionLocal session) {
        if (transaction == null && prepared == null) {
            prepared = mirror.keySpace().begin(TransactionModes.of(session, staleness));
        }
        if (prepared != null) {
            schema.timestampFollows();
            prepared.beginStatement();
            prepared.start();
        }
    }

    /** Sets the transaction of the next DDL statement, which has locked the catalog. */
    public void prepareDdl(KeyTransaction locked) {
        dropPrepared();
        prepared = locked;
        preparedDdl = true;
    }

    /** Returns whether the mirror is as new as the timestamp of the prepared transaction. */
    public boolean current() {
        return schema.isMirrorCurrent(prepared);
    }

    /** Rolls back the prepared transaction if no table has used it. */
    public void dropPrepared() {
        KeyTransaction unused = prepared;
        prepared = null;
        preparedDdl = false;
        if (unused != null) {
            unused.rollback();
        }
    }

    public Staleness staleness() {
        return staleness;
    }

    /** Called when a session moves to this mirror. */
    public void takeStaleness(Staleness ofSession) {
        staleness = ofSession;
    }

    // ---- access to the transaction ----------------------------------------------------------------------------------

    /** Returns the transaction for reads and writes that belong to no table. Begins it if necessary. */
    public KeyTransaction transaction(SessionLocal session) {
        KeyTransaction tx = begun(session);
        if (newest.awaitsTable()) {
            throw new KeySpaceException(
                    KeySpaceException.Kind.READ_AGAIN, "a statement that reads the newest versions reads other data");
        }
        return tx;
    }

    /** Returns the transaction for reads and writes of a table. Throws if the definition of the table has changed. */
    KeyTransaction transaction(SessionLocal session, KeySpaceTable table) {
        KeyTransaction tx = begun(session);
        if (newest.awaitsTable()) {
            schema.newestRead();
            newest.read(transaction, table.physicalId(), table.prefix());
        }
        ReadExplanations.note(table, table.prefix(), tx);
        schema.checkRead(table, !readCommitted && definition == null);
        if (TransactionModes.isolation(session) == TransactionMode.Isolation.SERIALIZABLE) {
            schema.dependOn(table, tx);
        }
        return tx;
    }

    private KeyTransaction begun(SessionLocal session) {
        if (transaction == null) {
            begin(session);
        } else {
            if (held && h2Transaction == null) {
                h2Transaction = session.getTransaction();
                session.registerTableAsLocked(mirror.anchor());
            }
            if (!writing && transaction.mark() > 0) {
                trim();
            }
        }
        Command command = session.getCurrentCommand();
        if (newStatement || (command != lastCommand && command != null)) {
            boolean begins = newStatement;
            subqueries.readingBegins();
            joinReads.clear();
            newStatement = false;
            written.clear();
            rowCounts.separate();
            locks.readingBegins();
            lastCommand = command;
            // A function or trigger within a single statement reads at the timestamp of the statement.
            if (begins || !single || definition != null) {
                statementReads();
            }
        }
        return transaction;
    }

    /** Takes a timestamp for the statement, unless it has one, and checks whether the mirror fits it. */
    private void statementReads() {
        boolean first = !started;
        started = true;
        if (newest.isAllowed() && definition == null) {
            transaction.beginStatement();
            newest.awaitTable();
            return;
        }
        if (prepared == null) {
            if (first || readCommitted) {
                schema.timestampFollows();
            }
            transaction.beginStatement();
        }
        prepared = null;
        if ((first || readCommitted) && definition == null) {
            transaction.start();
            schema.statementReads(transaction);
        }
    }

    private void begin(SessionLocal session) {
        h2Transaction = session.getTransaction();
        schema.transactionBegins();
        transaction = prepared != null ? prepared : mirror.keySpace().begin(TransactionModes.of(session, staleness));
        readCommitted = preparedDdl || TransactionModes.readsCommitted(session);
        preparedDdl = false;
        single = session.getAutoCommit();
        started = false;
        newStatement = true;
        retiresMirror = false;
        written.clear();
        marks.begin();
        catalogMark = -1;
        catalogUndone = false;
        held = false;
        heldMark = 0;
        session.registerTableAsLocked(mirror.anchor());
    }

    // ---- writes -----------------------------------------------------------------------------------------------------

    /**
     * Called before rows are locked until the end of the transaction. A DDL statement that drops or copies the rows
     * does not wait for these locks, so the commit checks the fence of the table.
     */
    void reliesOnRows(SessionLocal session, KeySpaceTable table) {
        if (table.physicalId() == 0 || schema.isWriteChecked(table) || fences(table)) {
            return;
        }
        schema.checkWrite(table, transaction(session, table), session.getLockTimeout());
    }

    /** Called before several writes to a table that belong together. {@link #wrote} or {@link #failed} ends them. */
    void writes(SessionLocal session, KeySpaceTable table) {
        transaction(session, table);
        reliesOnRows(session, table);
        subqueries.writes(table);
        writing = true;
    }

    /** Undoes the writes after a position in the write buffer, because one of them has failed. */
    void failed(long mark) {
        writing = false;
        if (transaction != null && transaction.mark() > mark) {
            transaction.rollbackTo(mark);
            schema.writesUndone();
        }
    }

    /** Called at the beginning and at the end of a statement that writes a table. */
    void statementWrites(SessionLocal session, KeySpaceTable table, boolean begins) {
        if (begins) {
            written.begins(table, transaction(session).mark());
        } else {
            written.ends(table);
        }
    }

    boolean isWriting(KeySpaceTable table) {
        return written.contains(table);
    }

    /** See {@link WrittenTables#readsUpTo}. */
    long readsUpTo(KeySpaceTable table) {
        return definition == null ? written.readsUpTo(table, transaction) : -1;
    }

    /**
     * Counts written rows for the statistics of a table. The counts are undone with the writes.
     *
     * @param rows how many rows the table has gained, or lost if negative
     * @param changed how many rows were written
     */
    void countRows(LiveStatistics table, long rows, long changed) {
        rowCounts.changed(table, rows, changed, transaction == null ? 0 : transaction.mark());
    }

    /** Called after writes. Records the position in the write buffer in the undo log of H2. */
    public void wrote(SessionLocal session) {
        writing = false;
        marks.wrote(session, transaction.mark(), checks.step(session));
    }

    /** Undoes the writes that H2 has rolled back. */
    private void trim() {
        long mark = marks.end(heldMark);
        if (mark < transaction.mark()) {
            transaction.rollbackTo(mark);
            schema.writesUndone();
            tableNumbers.undone();
            rowCounts.undoTo(mark);
            catalogUndone |= held || mark < catalogMark;
            if (mark < catalogMark) {
                catalogMark = -1;
            }
        }
    }

    // ---- DDL statements ---------------------------------------------------------------------------------------------

    /** Locks the catalog until the end of the transaction. Throws if the mirror does not show its newest version. */
    public void lockCatalog(SessionLocal session) {
        KeyTransaction tx = transaction(session);
        if (definition != null) {
            return;
        }
        if (!readCommitted && !tx.hasWrites()) {
            // A DDL statement reads the newest versions.
            tx.rollback();
            transaction = mirror.keySpace().begin(TransactionModes.ofDdl(session));
            readCommitted = true;
            tx = transaction;
        }
        long version = StoredNumber.of(tx.lock(CatalogKeys.catalogVersion(mirror.databaseId())));
        wrote(session);
        if (version != mirror.version()) {
            mirror.retire();
            throw new KeySpaceException(
                    KeySpaceException.Kind.STALE_SCHEMA,
                    "the catalog has version " + version + ", but this session uses version " + mirror.version());
        }
        definition = new SchemaChange(mirror.catalogVersion());
        // The statement must read everything that was committed before it got the lock.
        tx.beginStatement();
    }

    /** Called before each change of the catalog. */
    public void changeCatalog(SessionLocal session) {
        if (pass.ddl() != null) {
            pass.ddl().changesCatalog();
        }
        KeyTransaction tx = transaction(session);
        if (catalogMark >= 0) {
            return;
        }
        lockCatalog(session);
        definition.announce();
        catalogMark = tx.mark() + 1;
    }

    /** Keeps all other transactions from writing a table, before a DDL statement reads or removes its rows. */
    void fence(SessionLocal session, KeySpaceTable table) {
        if (definition != null && definition.fences(table.physicalId())) {
            return;
        }
        transaction(session);
        lockCatalog(session);
        DdlStatement ddl = pass.ddl();
        if (ddl != null && ddl.waitsForWriters()) {
            byte[] lockedKey = definition.fenceUnlessLocked(table.physicalId(), session.getLockTimeout());
            if (lockedKey != null) {
                throw ddl.waitFor(lockedKey);
            }
        } else {
            definition.fence(table.physicalId(), session.getLockTimeout());
        }
        transaction.beginStatement();
    }

    /** Returns whether the DDL statement of this session has fenced a table. */
    boolean fences(KeySpaceTable table) {
        return table.physicalId() != 0 && definition != null && definition.fences(table.physicalId());
    }

    /** Retires the mirror when the current transaction has committed. */
    void retireMirrorAtEnd() {
        retiresMirror = true;
    }

    /** Returns the numbers of the tables that the transaction creates and drops. */
    public TableNumbers tableNumbers() {
        return tableNumbers;
    }

    // ---- the end of a transaction -----------------------------------------------------------------------------------

    /** Returns how many transactions with writes the session has committed. Includes those with an unknown outcome. */
    public long commits() {
        return commits;
    }

    /** Called when H2 commits or rolls back the transaction of the session. */
    public void transactionEnds(SessionLocal session) {
        KeyTransaction ending = transaction;
        if (ending == null) {
            return;
        }
        writing = false;
        if (ending.mark() > 0) {
            trim();
        }
        boolean commit = session.getTransaction() == h2Transaction;
        // DDL statements of H2 that copy a table commit several times. The key space must get all changes or none.
        if (commit
                && definition != null
                && session != session.getDatabase().getSystemSession()
                && H2CallContext.inside()) {
            held = true;
            heldMark = ending.mark();
            h2Transaction = null;
            marks.leaveH2Transaction();
            return;
        }
        end(session, ending, commit && !(held && catalogUndone));
    }

    /**
     * Called after each statement. Ends the transaction of a DDL statement if H2 has committed its last change before.
     */
    public void statementEnds(SessionLocal session, boolean succeeded) {
        joinReads.clear();
        KeyTransaction ending = transaction;
        if (ending != null && definition == null && ending.mark() > 0) {
            // H2 may have rolled back the statement, or everything after a savepoint. Other transactions may now insert
            // the same keys.
            writing = false;
            trim();
        }
        if (held && h2Transaction == null && ending != null) {
            if (ending.mark() > 0) {
                trim();
            }
            end(session, ending, succeeded && !catalogUndone);
        }
    }

    private void end(SessionLocal session, KeyTransaction ending, boolean commit) {
        boolean catalog = catalogMark >= 0;
        boolean keepsMirror = !catalog && !catalogUndone;
        SchemaChange ended = definition;
        definition = null;
        transaction = null;
        h2Transaction = null;
        prepared = null;
        written.clear();
        marks.leaveH2Transaction();
        catalogMark = -1;
        newStatement = true;
        long before = commits;
        boolean committed = false;
        try {
            if (!commit) {
                ending.rollback();
            } else if (catalog) {
                commitCatalog(ending, ended);
                ended = null;
                keepsMirror = !catalogUndone && !retiresMirror;
            } else {
                commits += ending.mark() > 0 ? 1 : 0;
                ending.commit();
            }
            committed = commit;
        } catch (KeySpaceException e) {
            if (e.kind() == KeySpaceException.Kind.CONFLICT) {
                commits = before;
            }
            session.rollback();
            throw SqlErrorConverter.convert(e);
        } finally {
            rowCounts.end(committed);
            if (ended != null) {
                ended.withdraw();
            }
            if (!keepsMirror) {
                mirror.retire();
            }
            tableNumbers.transactionEnds(committed);
            locks.releaseTables(session);
        }
    }

    private void commitCatalog(KeyTransaction ending, SchemaChange ended) {
        mirror.catalogCommits(ending);
        ended.complete(ending);
        commits++;
        ending.commit();
        mirror.catalogVersion().changedTo(mirror.version() + 1);
        if (pass.ddl() != null && pass.ddl().endsWithCommit() && !catalogUndone && !retiresMirror) {
            mirror.publish();
        }
        ended.raiseEpoch();
    }

    /** Rolls back the open transaction, because the mirror is closed. Can be called by any thread. */
    public void abandon() {
        dropPrepared();
        KeyTransaction open = transaction;
        transaction = null;
        if (open != null) {
            open.rollback();
        }
    }
}
