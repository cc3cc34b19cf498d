package org.flotilladb.engine.internal.alter;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.catalog.ChangeLog;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyBytes;

/** The stored state of a schema change. Each of its transactions commits a new one. Not thread-safe. */
final class ChangeCheckpoint {

    /** Format 1 lacks the references and the parents. Format 2 has the same fields as this one. */
    private static final int FORMAT = 3;

    /** Checkpoints store the names. */
    enum Phase {
        /** The job fills a new table. Or it checks the existing rows, and builds indexes for them. */
        COPY,
        /** The job builds the indexes of the new table. */
        BUILD_INDEXES,
        /** The job checks the converted rows against its new foreign keys. */
        FIND_PARENTS,
        /** The job processes the change logs, and then commits the new catalog. */
        CATCH_UP,
        /** Only in format 1: the new catalog is committed, but the rows are not checked against its foreign keys. */
        VALIDATE
    }

    /** The stored keys omit it, because a restored database may have another number. */
    private final long database;

    final JobStatement statement;

    /** The number of the table that the statement changes; 0 for CREATE TABLE AS. */
    long sourceTable;

    /** The number for a new table, or for the copy of the table. */
    long newTable;

    /** See {@link CatalogCopy#reserveIds}. */
    long idsAbove;

    boolean allowsMainColumn = true;

    /** False if the job copies its table, although the statement might keep the rows. Not stored: the hidden prefixes show it. */
    boolean mayKeepRows = true;

    /** See {@link ChangePlan#layout}. */
    String layout = "";

    /** The prefixes of the keys that the job writes: those of the new table, or of the new indexes. */
    List<byte[]> hiddenPrefixes = List.of();

    /** The highest id of a new index in the table itself, or 0. */
    long highestIndex;

    Phase phase = Phase.COPY;

    /** The key of the first row that this phase has not read; empty at its beginning. */
    byte[] nextKey = {};

    long rowsDone;

    /** How often the query of CREATE TABLE AS has begun. */
    long queryRuns;

    /** The records of the sequences that the statement creates. They are in no key before the end. */
    List<byte[]> sequences = List.of();

    /** Only in format 1: the job adds foreign keys whose parents have no change log, so it cannot go on. */
    boolean hasUnloggedParents;

    /** See {@link ChangePlan#references}. */
    String references = "";

    /** The numbers of the other tables to which new foreign keys refer. */
    List<Long> parents = List.of();

    ChangeCheckpoint(long database, JobStatement statement) {
        this.database = database;
        this.statement = statement;
    }

    ChangeCheckpoint copy() {
        return of(database, toBytes());
    }

    void begin(Phase next) {
        phase = next;
        nextKey = new byte[0];
        rowsDone = 0;
    }

    /** Begins the phase after the last batch of rows. */
    void endCopy(ChangePlan plan) {
        if (plan.newIndexes().isEmpty()) {
            endRows();
        } else {
            begin(Phase.BUILD_INDEXES);
        }
    }

    /** Begins the phase in which all rows have their entries. */
    void endRows() {
        begin(references.isEmpty() ? Phase.CATCH_UP : Phase.FIND_PARENTS);
    }

    private boolean fillsNewTable() {
        return hiddenPrefixes.stream()
                .anyMatch(prefix -> Arrays.equals(prefix, CatalogKeys.tablePrefix(database, newTable)));
    }

    /** Returns the numbers of the tables whose writers fill a change log, the changed table first. */
    List<Long> loggedTables() {
        return Stream.concat(Stream.of(sourceTable).filter(table -> table != 0), parents.stream())
                .toList();
    }

    ChangeLog changeLog(long table, long job) {
        return new ChangeLog(database, table, job);
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        statement.write(out);
        List.of(sourceTable, newTable, idsAbove, allowsMainColumn ? 1L : 0L, rowsDone, queryRuns, highestIndex)
                .forEach(out::number);
        out.text(layout);
        out.text(phase.name());
        writeKey(out, nextKey);
        write(out, hiddenPrefixes, prefix -> writeKey(out, prefix));
        write(out, sequences, out::block);
        // The empty list of format 1's foreign keys.
        out.number(0);
        out.text(references);
        write(out, parents, out::number);
        return out.toBytes();
    }

    /** Returns null for the format of a newer release. */
    static ChangeCheckpoint of(long database, byte[] stored) {
        RowReader in = new RowReader(stored);
        long format = in.number();
        if (format < 1 || format > FORMAT) {
            return null;
        }
        ChangeCheckpoint state = new ChangeCheckpoint(database, JobStatement.read(in));
        state.sourceTable = in.number();
        state.newTable = in.number();
        state.idsAbove = in.number();
        state.allowsMainColumn = in.number() == 1;
        state.rowsDone = in.number();
        state.queryRuns = in.number();
        state.highestIndex = in.number();
        state.layout = in.text();
        state.phase = Phase.valueOf(in.text());
        state.nextKey = state.readKey(in);
        state.hiddenPrefixes = read(in, () -> state.readKey(in));
        state.mayKeepRows = !state.fillsNewTable();
        state.sequences = read(in, in::block);
        state.hasUnloggedParents =
                !read(in, () -> Map.entry(in.text(), in.number())).isEmpty();
        if (format > 1) {
            state.references = in.text();
            state.parents = read(in, in::number);
        }
        return state;
    }

    private void writeKey(RowWriter out, byte[] key) {
        out.block(key.length == 0 ? key : Arrays.copyOfRange(key, CatalogKeys.tables(database).length, key.length));
    }

    private byte[] readKey(RowReader in) {
        byte[] rest = in.block();
        return rest.length == 0
                ? rest
                : new KeyBytes(CatalogKeys.tables(database)).addAll(rest).toBytes();
    }

    private static <T> void write(RowWriter out, List<T> items, Consumer<T> writer) {
        out.number(items.size());
        items.forEach(writer);
    }

    private static <T> List<T> read(RowReader in, Supplier<T> reader) {
        return Stream.generate(reader).limit(in.count()).toList();
    }
}
