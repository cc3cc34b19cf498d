package org.flotilladb.engine.internal.alter;

import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.H2CallContext;
import org.flotilladb.engine.keyspace.ClusterAdmin;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;

/**
 * A private copy of a database's catalog, on which H2 can run a DDL statement without any effect. At first all tables
 * are empty. After {@link #connect}, expressions and queries read the real tables and take values of the real sequences.
 * Used by one thread at a time.
 */
final class ScratchKeySpace implements KeySpace {

    private final KeySpace real;
    private final NavigableMap<byte[], byte[]> keys;
    private final boolean allowsRowLayouts;
    private final List<byte[]> fences = new ArrayList<>();
    private Predicate<byte[]> isSharedSequence = key -> false;
    private KeyTransaction tables;
    private KeyTransaction tablesOfFunctions;
    private List<byte[]> incompletePrefixes = List.of();
    private boolean hasReadIncomplete;
    private long epoch = 1;

    /** @param keys the content, which the key space changes */
    ScratchKeySpace(KeySpace real, NavigableMap<byte[], byte[]> keys, boolean allowsRowLayouts) {
        this.allowsRowLayouts = allowsRowLayouts;
        this.real = real;
        this.keys = keys;
    }

    NavigableMap<byte[], byte[]> keys() {
        return keys;
    }

    /** Returns the prefixes for which a fence was raised. */
    List<byte[]> fences() {
        return fences;
    }

    /**
     * @param reader reads the real tables from now on
     * @param sharedSequences accepts the keys of the sequences that other sessions use, too
     */
    void connect(KeyTransaction reader, Predicate<byte[]> sharedSequences) {
        tables = reader;
        isSharedSequence = sharedSequences;
    }

    /** Lets Java functions read the real tables before {@link #connect}, while the tables are empty for H2's own statement. */
    void connectFunctions(KeyTransaction reader) {
        tablesOfFunctions = reader;
    }

    /** Returns the transaction that reads a key of a real table, or null if the key is no such key. */
    KeyTransaction readerOf(byte[] key) {
        if (CatalogKeys.isMetadata(key)) {
            return null;
        }
        KeyTransaction reader = tables == null && tablesOfFunctions != null && H2CallContext.runsFunction()
                ? tablesOfFunctions
                : tables;
        hasReadIncomplete |=
                reader != null && incompletePrefixes.stream().anyMatch(prefix -> KeyBytes.startsWith(key, prefix));
        return reader;
    }

    /** Names the prefixes under which the real key space lacks keys until the job has ended. */
    void setIncomplete(List<byte[]> prefixes) {
        incompletePrefixes = prefixes;
    }

    /** Throws if an expression has read such keys. The read itself does not throw, because a function could catch that. */
    void checkReads() {
        if (hasReadIncomplete) {
            throw IncompleteKeysRead.failure();
        }
    }

    boolean isSharedSequence(byte[] key) {
        return isSharedSequence.test(key);
    }

    @Override
    public StatementTransaction begin(TransactionMode mode) {
        return new ScratchTransaction(this, () -> real.begin(mode));
    }

    @Override
    public long catalogEpoch(boolean fresh) {
        return epoch;
    }

    @Override
    public void raiseCatalogEpoch() {
        epoch++;
    }

    @Override
    public void raiseFence(byte[] prefix, long waitMs) {
        fences.add(prefix);
    }

    @Override
    public boolean allowsRowLayouts() {
        return allowsRowLayouts;
    }

    @Override
    public boolean isInMemory() {
        return real.isInMemory();
    }

    @Override
    public boolean isProtected() {
        return real.isProtected();
    }

    @Override
    public boolean servesSessions() {
        return real.servesSessions();
    }

    @Override
    public void split(byte[] key) {
        real.split(key);
    }

    @Override
    public List<KeyRange> ranges(byte[] start, byte[] end) {
        return real.ranges(start, end);
    }

    @Override
    public List<NodeCounter> status() {
        return real.status();
    }

    @Override
    public ClusterAdmin clusterAdmin() {
        return real.clusterAdmin();
    }

    @Override
    public KeyHistory history() {
        return real.history();
    }

    @Override
    public void close() {}
}
