package org.flotilladb.engine.internal.lob;

import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Removes chunks without a row: those of transactions that were rolled back or whose process was killed, and those of
 * dropped tables. Every process with the database open runs a pass some time after it has opened the database or
 * written a large LOB.
 *
 * <p>The lock on the key {@code committed} decides which process removes a LOB, and protects the LOBs of running
 * transactions. Because a lock may be lost with its leader, a LOB is removed only if no chunk was written between two
 * passes. Thread-safe.
 */
public final class LobCleaner {
    private static final long DELAY_NS = 60_000_000_000L;
    private static final int MAX_IN_A_PASS = 100;
    private static final int MAX_REMEMBERED = 10_000;
    private static final Workers THREAD =
            new Workers("flotilla-lobs", 1).shared().endingAfter(0);

    private final long database;
    private final LobStorage.Autonomous autonomous;
    private final Supplier<KeyTransaction> reader;
    private final Supplier<KeyTransaction> locker;
    private final Object passes = new Object();
    /** The scheduled pass, or null. */
    private Workers.Task planned;

    private boolean closed;
    /** Where the next pass starts, so that many running transactions do not hide the LOBs after them. */
    private byte[] next;

    /** The LOBs that had no row in earlier passes, with their value of {@code pending}. */
    private final TreeMap<Long, byte[]> withoutRow = new TreeMap<>();

    LobCleaner(
            long database,
            LobStorage.Autonomous autonomous,
            Supplier<KeyTransaction> reader,
            Supplier<KeyTransaction> locker) {
        this.database = database;
        this.autonomous = autonomous;
        this.reader = reader;
        this.locker = locker;
    }

    /** Schedules a pass, unless one is scheduled. */
    public synchronized void later() {
        if (planned != null || closed) {
            return;
        }
        WeakReference<LobCleaner> cleaner = new WeakReference<>(this);
        planned = THREAD.persist(DELAY_NS, () -> {
            LobCleaner known = cleaner.get();
            if (known != null) {
                known.runPlanned();
            }
        });
    }

    private void runPlanned() {
        synchronized (this) {
            planned = null;
            if (closed) {
                return;
            }
        }
        boolean again = true;
        try {
            again = run();
        } catch (KeySpaceException e) {
            // The key space is closed or unreachable.
            again = e.kind() != FailureKind.CLOSED;
        } finally {
            if (again) {
                later();
            }
        }
    }

    /** Stops the passes, because the database is closed in this process. */
    public synchronized void close() {
        closed = true;
        if (planned != null) {
            planned.cancel();
        }
    }

    /** Runs a pass. Returns whether another one is needed. */
    public boolean run() {
        synchronized (passes) {
            return pass();
        }
    }

    private boolean pass() {
        boolean isIncomplete = false;
        byte[] all = LobKeys.allPending(database);
        List<byte[]> keys = keys(next == null ? all : next, KeyBytes.after(all));
        for (byte[] key : keys) {
            isIncomplete |= !settle(LobKeys.numberBehind(all, key));
        }
        isIncomplete |= next != null || keys.size() == MAX_IN_A_PASS;
        next = keys.size() == MAX_IN_A_PASS ? KeyBytes.after(keys.get(keys.size() - 1)) : null;
        byte[] tables = LobKeys.allDroppedTables(database);
        for (byte[] key : keys(tables, KeyBytes.after(tables))) {
            isIncomplete |= !dropAll(LobKeys.numberBehind(tables, key));
        }
        return isIncomplete;
    }

    private List<byte[]> keys(byte[] start, byte[] end) {
        KeyTransaction transaction = reader.get();
        try {
            List<byte[]> keys = new ArrayList<>();
            KeyCursor cursor = transaction.scan(start, end, false, MAX_IN_A_PASS);
            while (keys.size() < MAX_IN_A_PASS && cursor.next()) {
                keys.add(cursor.key());
            }
            return keys;
        } finally {
            transaction.rollback();
        }
    }

    /** Determines the outcome of a LOB's row. Returns false while its transaction runs. */
    private boolean settle(long lob) {
        byte[] pending = LobKeys.pending(database, lob);
        byte[] committed = LobKeys.committed(database, lob);
        KeyTransaction transaction = locker.get();
        boolean done = false;
        try {
            boolean hasRow = transaction.lock(committed, 0) != null;
            byte[] state = transaction.lock(pending, 0);
            byte[] before = withoutRow.remove(lob);
            if (state == null) {
                return true;
            }
            if (!hasRow) {
                if (!Arrays.equals(state, before)) {
                    remember(lob, state);
                    return false;
                }
                byte[] chunks = LobKeys.lob(database, LobKeys.tableOf(state), lob);
                transaction.dropRange(chunks, KeyBytes.after(chunks));
            }
            // If the row's transaction has lost its lock and still runs, this deletion makes its commit fail.
            transaction.delete(committed);
            transaction.delete(pending);
            transaction.commit();
            done = true;
            return true;
        } catch (KeySpaceException e) {
            if (e.kind() == FailureKind.LOCK_TIMEOUT || e.kind() == FailureKind.CONFLICT) {
                return false;
            }
            throw e;
        } finally {
            if (!done) {
                transaction.rollback();
            }
        }
    }

    private void remember(long lob, byte[] state) {
        if (withoutRow.size() == MAX_REMEMBERED) {
            withoutRow.clear();
        }
        withoutRow.put(lob, state);
    }

    /** Drops the LOBs of a dropped table. Returns false if some remain. */
    private boolean dropAll(long table) {
        byte[] all = LobKeys.table(database, table);
        byte[] end = KeyBytes.after(all);
        byte[] from = all;
        boolean isIncomplete = false;
        for (int i = 0; i < MAX_IN_A_PASS; i++) {
            byte[] key = first(from, end);
            if (key == null) {
                if (!isIncomplete) {
                    autonomous.run(transaction -> {
                        transaction.delete(LobKeys.droppedTable(database, table));
                        return 0;
                    });
                }
                return !isIncomplete;
            }
            long lob = LobKeys.numberBehind(all, key);
            byte[] chunks = LobKeys.lob(database, table, lob);
            from = KeyBytes.after(chunks);
            if (!Arrays.equals(key, chunks)) {
                // If the first key is the prefix itself, it marks a range that was already dropped.
                isIncomplete |= autonomous.run(transaction -> {
                            if (transaction.get(LobKeys.pending(database, lob)) != null) {
                                return 1;
                            }
                            transaction.dropRange(chunks, KeyBytes.after(chunks));
                            return 0;
                        })
                        != 0;
            }
        }
        return false;
    }

    private byte[] first(byte[] start, byte[] end) {
        KeyTransaction transaction = reader.get();
        try {
            KeyCursor cursor = transaction.scan(start, end, false, 1);
            return cursor.next() ? cursor.key() : null;
        } finally {
            transaction.rollback();
        }
    }
}
