package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ThreadLocalRandom;
import org.flotilladb.engine.JobKind;
import org.flotilladb.engine.OwnedJob;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.internal.catalog.LiveStatisticsMap;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.Lease;
import org.flotilladb.engine.internal.statistics.BackgroundJob;
import org.flotilladb.engine.internal.statistics.LiveStatistics;
import org.flotilladb.engine.internal.statistics.LiveStatistics.Unstored;
import org.flotilladb.engine.internal.statistics.StoredStatistics;
import org.flotilladb.engine.internal.statistics.TableSampler;
import org.flotilladb.engine.internal.statistics.TableSampler.SampledRow;
import org.flotilladb.engine.internal.statistics.TableSampler.Visitor;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.Database;
import org.h2.schema.Schema;
import org.h2.table.Table;

/**
 * The statistics of all tables of a database, for H2's planner. The key space stores them for all processes. Each
 * process reads them when it opens a mirror, and adds the rows that its own transactions have written. After {@link
 * #keepUpToDate}, a background job
 *
 * <ol>
 *   <li>stores the changes of this process if there are many,
 *   <li>reads the changes of other processes, at most every {@link #REFRESH_NS} and only while statements run,
 *   <li>analyzes tables that have no statistics or have changed a lot. The process that holds the {@link Lease} does
 *       that.
 * </ol>
 *
 * Without the job, only ANALYZE and the opening of a mirror make requests. Safe for many threads. Statements do not
 * wait for the job.
 */
public final class TableStatistics {
    private static final long REFRESH_NS = 10_000_000_000L;
    /** A bulk load commits often. The delay combines its commits. */
    private static final long STORE_DELAY_NS = 200_000_000L;

    private static final long MAX_FIRST_WAIT_NS = 2_000_000_000L;
    private static final long FIRST_RETRY_NS = 1_000_000_000L;
    private static final long MAX_RETRY_NS = 60_000_000_000L;
    /** The duration of the lease that lets one process analyze tables. */
    public static final long LEASE_NS = 30_000_000_000L;

    private static final long RENEW_NS = LEASE_NS / 4;
    private static final int MAX_STORED_TOGETHER = 500;

    private final FlotillaDatabase database;
    private final LiveStatisticsMap tables = new LiveStatisticsMap(this::request);
    private final BackgroundJob job = new BackgroundJob("flotilla-statistics", this::run);
    private volatile boolean isKeptUpToDate;
    private volatile long refreshAtNs;
    private volatile boolean shouldRefresh;
    private Lease lease;
    private long retryNs = FIRST_RETRY_NS;

    TableStatistics(FlotillaDatabase database) {
        this.database = database;
    }

    void keepUpToDate() {
        refreshAtNs = System.nanoTime() + REFRESH_NS;
        isKeptUpToDate = true;
    }

    private void request() {
        if (isKeptUpToDate) {
            job.request(STORE_DELAY_NS);
        }
    }

    LiveStatisticsMap tables() {
        return tables;
    }

    /** Called before each statement. Requests a refresh from time to time. */
    public void used(long nowNs) {
        if (isKeptUpToDate && nowNs - refreshAtNs > 0) {
            refreshAtNs = nowNs + REFRESH_NS;
            shouldRefresh = true;
            job.request(0);
        }
    }

    // ---- the key space ----------------------------------------------------------------------------------------------

    /** Called before a mirror is opened. If the statistics cannot be read, the planner uses default values. */
    void load() {
        try {
            readAll();
        } catch (KeySpaceException e) {
            shouldRefresh = true;
        }
        // The job looks for tables without statistics when the mirror is open.
        request();
    }

    /** The same for the tables that a renewed mirror loads. */
    void load(List<Long> some) {
        try {
            List<byte[]> keys = some.stream().map(this::key).toList();
            List<byte[]> found = keys.isEmpty() ? keys : database.transactions().read(reader -> reader.getAll(keys));
            for (int i = 0; i < found.size(); i++) {
                loaded(some.get(i), found.get(i));
            }
        } catch (KeySpaceException e) {
            shouldRefresh = true;
        }
        request();
    }

    private void loaded(long table, byte[] value) {
        if (StoredStatistics.of(value) instanceof StoredStatistics stored) {
            tables.of(table).loaded(stored);
        }
    }

    /** Reads all stored statistics, and returns their tables. */
    private Set<Long> readAll() {
        byte[] prefix = CatalogKeys.allStatistics(database.id());
        Set<Long> found = new TreeSet<>();
        KeyTransaction reader = database.transactions().reader();
        try {
            KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, 0);
            while (cursor.next()) {
                long table = KeyBytes.numberAt(cursor.key(), prefix.length);
                found.add(table);
                loaded(table, cursor.value());
            }
        } finally {
            reader.rollback();
        }
        return found;
    }

    /** Stores the changes of this process that can affect plans. */
    private void store(boolean closes) {
        Map<Long, Unstored> changed = new TreeMap<>();
        tables.forEach((table, statistics) -> {
            Unstored unstored = table == 0 ? null : statistics.toStore(closes);
            if (unstored != null) {
                changed.put(table, unstored);
            }
        });
        Map<Long, Unstored> some = new TreeMap<>();
        for (Iterator<Map.Entry<Long, Unstored>> left = changed.entrySet().iterator(); left.hasNext(); ) {
            Map.Entry<Long, Unstored> next = left.next();
            some.put(next.getKey(), next.getValue());
            if (some.size() == MAX_STORED_TOGETHER || !left.hasNext()) {
                store(some);
                some.clear();
            }
        }
    }

    private void store(Map<Long, Unstored> changed) {
        Map<Long, StoredStatistics> written = new TreeMap<>();
        database.transactions().run(transaction -> {
            written.clear();
            List<byte[]> keys = changed.keySet().stream().map(this::key).toList();
            Iterator<byte[]> there = transaction.getAll(keys).iterator();
            changed.forEach((table, unstored) -> {
                StoredStatistics next = unstored.addTo(StoredStatistics.of(there.next()));
                if (next != null) {
                    transaction.put(key(table), next.toBytes());
                    written.put(table, next);
                }
            });
            return 0;
        });
        written.forEach((table, next) -> tables.of(table).stored(next, changed.get(table)));
    }

    private byte[] key(long table) {
        return CatalogKeys.statistics(database.id(), table);
    }

    // ---- analysis ---------------------------------------------------------------------------------------------------

    /** Runs ANALYZE for a table. All processes can read the result when this method returns. */
    void analyze(KeySpaceTable table) {
        try {
            analyze(table.physicalId());
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e);
        }
        table.plannerStatistics().update();
    }

    /** Analyzes the rows of a table, which need not be in the catalog yet. */
    public void analyze(long table) {
        LiveStatistics statistics = tables.of(table);
        Unstored before = statistics.unstored();
        StoredStatistics found = new TableSampler(new Rows(CatalogKeys.rows(database.id(), table))).analyze();
        if (job.isClosed()) {
            // The sampler may have read only a part of the table.
            return;
        }
        Unstored after = statistics.unstored();
        boolean trustsCount = after.isMoreExactThan(found.rows(), before);
        Unstored contained = trustsCount ? after : before;
        StoredStatistics[] written = new StoredStatistics[1];
        database.transactions().run(transaction -> {
            StoredStatistics there = StoredStatistics.of(transaction.get(key(table)));
            written[0] = found.after(there, trustsCount ? contained.rows() : null);
            transaction.put(key(table), written[0].toBytes());
            return 0;
        });
        statistics.stored(written[0], contained);
    }

    /** Reads the rows of a table in short transactions, which do not delay MVCC garbage collection. */
    private final class Rows implements TableSampler.Source {
        private final byte[] prefix;

        Rows(byte[] prefix) {
            this.prefix = prefix;
        }

        @Override
        public void read(long first, int expectedRows, Visitor visitor) {
            KeyTransaction reader = database.transactions().reader();
            try {
                KeyCursor cursor =
                        reader.scan(KeyBytes.withSigned(prefix, first), KeyBytes.after(prefix), false, expectedRows);
                boolean more = true;
                while (more && !job.isClosed() && cursor.next()) {
                    byte[] value = cursor.value();
                    more = visitor.visit(new SampledRow(
                            KeyBytes.signedAt(cursor.key(), prefix.length), hashes(value), value.length));
                }
            } finally {
                reader.rollback();
            }
        }

        @Override
        public Long last(long highest) {
            KeyTransaction reader = database.transactions().reader();
            try {
                return job.isClosed() ? null : TableSampler.outermost(reader, prefix, true, highest);
            } finally {
                reader.rollback();
            }
        }
    }

    /** Returns a hash for each column. Equal values have equal bytes, so no value is decoded. */
    private static long[] hashes(byte[] row) {
        RowReader in = new RowReader(row);
        long[] hashes = new long[RowCodec.readHead(in)];
        for (int i = 0; i < hashes.length; i++) {
            int start = in.position();
            RowCodec.skip(in);
            hashes[i] = in.hashFrom(start);
        }
        return hashes;
    }

    /**
     * Called when the first mirror of this process is open. A database of an earlier version of Flotilla has no
     * statistics, and a bad plan can run for minutes. So the first statements wait a short time for the analysis.
     */
    void opened(CatalogMirror first) {
        if (isKeptUpToDate && !outdated(first).isEmpty()) {
            job.runAndWait(MAX_FIRST_WAIT_NS);
        }
    }

    // ---- the background job -----------------------------------------------------------------------------------------

    /**
     * Runs the job once. Tests call it directly.
     *
     * @return the time until the next run
     */
    public long run() {
        try {
            store(false);
            if (shouldRefresh) {
                shouldRefresh = false;
                readAll();
            }
            boolean done = analyzeOutdated();
            updatePlans();
            retryNs = FIRST_RETRY_NS;
            return done ? BackgroundJob.NEVER : LEASE_NS / 2;
        } catch (RuntimeException e) {
            // The cluster does not answer, a disk is full, a row is damaged, or the database is closing. The planner
            // continues with the known statistics, and statements report such errors.
            retryNs = Math.min(MAX_RETRY_NS, retryNs * 2);
            return retryNs;
        }
    }

    /** Analyzes tables if necessary. Returns false if another process is doing that. It may stop before the end. */
    private boolean analyzeOutdated() {
        CatalogMirror mirror = database.knownMirror();
        if (mirror == null
                || !mirror.complete()
                || mirror.retired()
                || outdated(mirror).isEmpty()) {
            return true;
        }
        if (lease == null) {
            lease = new Lease(
                    CatalogKeys.statisticsLease(database.id()),
                    ThreadLocalRandom.current().nextLong(),
                    LEASE_NS,
                    System::nanoTime);
        }
        if (!renewLease()) {
            return false;
        }
        try {
            removeOrphans(mirror, readAll());
            return analyzeAsJob(outdated(mirror));
        } finally {
            database.transactions().run(transaction -> {
                lease.release(transaction);
                return 0;
            });
        }
    }

    private boolean analyzeAsJob(List<Long> outdated) {
        String description = "analyze " + Progress.counted(outdated.size(), "table", "tables");
        OwnedJob shown = database.jobs().of("").start(JobKind.STATISTICS, description);
        try {
            long renewedNs = System.nanoTime();
            for (int i = 0; i < outdated.size() && !job.isClosed(); i++) {
                if (System.nanoTime() - renewedNs > RENEW_NS) {
                    if (!renewLease()) {
                        return false;
                    }
                    renewedNs = System.nanoTime();
                }
                shown.progress("analyzing", i, outdated.size());
                try (OwnedJob.Step step = shown.step()) {
                    analyze(outdated.get(i));
                }
            }
            return true;
        } finally {
            // The history keeps no analysis, whatever its outcome.
            shown.fail("");
        }
    }

    private boolean renewLease() {
        return database.transactions().run(transaction -> lease.acquire(transaction) ? 1 : 0) == 1;
    }

    private List<Long> outdated(CatalogMirror mirror) {
        List<Long> result = new ArrayList<>();
        for (KeySpaceTable table : tables(mirror)) {
            if (tables.of(table.physicalId()).isOutdated()) {
                result.add(table.physicalId());
            }
        }
        return result;
    }

    private static List<KeySpaceTable> tables(CatalogMirror mirror) {
        List<KeySpaceTable> result = new ArrayList<>();
        Database h2 = mirror.database();
        for (Schema schema : h2.getAllSchemasNoMeta()) {
            for (Table table : schema.getAllTablesAndViews(null)) {
                if (table instanceof KeySpaceTable region && region.physicalId() != 0) {
                    result.add(region);
                }
            }
        }
        return result;
    }

    /** Removes the statistics of dropped tables. Earlier versions of Flotilla do not remove them with the table. */
    private void removeOrphans(CatalogMirror mirror, Set<Long> stored) {
        // A renewal takes tables away for a moment. It retires this version first.
        MirrorVersion version = mirror.catalogVersion();
        Set<Long> orphans = mirror.retired() ? new TreeSet<>() : new TreeSet<>(stored);
        tables(mirror).forEach(table -> orphans.remove(table.physicalId()));
        if (orphans.isEmpty()) {
            return;
        }
        database.transactions().run(transaction -> {
            if (version.isVersion(transaction.get(CatalogKeys.catalogVersion(database.id())))) {
                orphans.forEach(table -> transaction.delete(key(table)));
            }
            return 0;
        });
    }

    /** Lets H2 plan prepared statements again if the statistics have changed a lot. */
    private void updatePlans() {
        CatalogMirror mirror = database.knownMirror();
        if (mirror == null || !mirror.complete() || mirror.retired()) {
            return;
        }
        boolean differ = false;
        for (KeySpaceTable table : tables(mirror)) {
            differ |= table.plannerStatistics().update();
        }
        if (differ) {
            mirror.database().getNextModificationMetaId();
        }
    }

    /** Ends the job, and stores the remaining changes for other processes. */
    void close() {
        job.close();
        if (!isKeptUpToDate || retryNs != FIRST_RETRY_NS) {
            return;
        }
        try {
            store(true);
        } catch (KeySpaceException e) {
            // The next analysis corrects the statistics.
        }
    }
}
