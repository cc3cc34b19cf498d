package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.memory.MemoryCluster;
import org.flotilladb.engine.memory.MemoryKeySpace;
import org.h2.engine.DbObject;

/** A database on fake disks with its scheduler, whose threads the test replaces. Its content is a few rows with numbers. */
final class OperatedDatabase {
    static final BackupListener SILENT = (phase, doneKeys, totalKeys, doneBytes) -> {};

    final MemoryCluster disks;
    final BackupClock clock;
    final BackupScheduler scheduler;
    final MemoryKeySpace keys;
    final String name;

    OperatedDatabase(MemoryCluster disks, BackupClock clock) {
        this(disks.process(), DatabaseDirectory.MAIN, clock, Optional.empty());
    }

    /** @param sources the options of a server; empty for a process that opens a directory */
    OperatedDatabase(
            MemoryKeySpace keys, String name, BackupClock clock, Optional<Map<String, RestoreSource>> sources) {
        this(keys, name, clock, new BackupScheduler(new Host(keys, sources), clock));
        disks.advance(0, clock.nowMs().getAsLong());
    }

    private OperatedDatabase(MemoryKeySpace keys, String name, BackupClock clock, BackupScheduler scheduler) {
        this.disks = keys.cluster();
        this.clock = clock;
        this.keys = keys;
        this.name = name;
        this.scheduler = scheduler;
    }

    private record Host(KeySpace keySpace, Optional<Map<String, RestoreSource>> sources) implements ScheduleHost {
        @Override
        public boolean isServer() {
            return sources.isPresent();
        }
    }

    /** Another database of the same process. */
    OperatedDatabase named(String other) {
        return new OperatedDatabase(keys, other, clock, scheduler);
    }

    /** All databases of the process, the oldest first. */
    List<OperatedDatabase> all() {
        return new DatabaseDirectory(keys).names().stream().map(this::named).toList();
    }

    /** Creates the database unless it exists, as a connection does, and gives it a definition. */
    OperatedDatabase create() {
        new AutonomousTransactions(keys).run(transaction -> {
            byte[] key = CatalogKeys.databaseByName(name);
            if (transaction.get(key) == null) {
                transaction.put(key, StoredNumber.toBytes(DatabaseDirectory.takeNumberOfEmpty(transaction)));
            }
            transaction.put(
                    CatalogKeys.catalogRow(StoredNumber.of(transaction.get(key)), 1),
                    CatalogRow.encode(1, DbObject.SCHEMA, "CREATE SCHEMA S"));
            return 0;
        });
        keys.raiseCatalogEpoch();
        return this;
    }

    RestoreTarget target() {
        return new RestoreTarget(keys, name, "SA", "", false);
    }

    private BackupSource source() {
        return BackupSource.of(keys, new DatabaseDirectory(keys).number(name), name, clock);
    }

    /** A log without a thread, for a test that keeps its pauses. */
    BackupLog newLog() {
        return new BackupLog(source(), () -> keys);
    }

    OperatedDatabase start(String place, Mode mode) throws SQLException {
        StartedDatabase.start(new RestoreSource(place + "/", mode, false), target(), clock);
        return this;
    }

    void restore(RestorePoint point, boolean replaces) throws IOException, SQLException {
        try (BackupRestore backup = BackupRestore.verify(point, clock, SILENT)) {
            backup.restore(target(), 1, SILENT, null, replaces);
        }
    }

    void schedule(String place, int keepDays, long logSeconds) throws SQLException {
        ScheduleChange.store(
                source(),
                new BackupSchedule(place, 86_400, keepDays, clock.nowMs().getAsLong(), logSeconds)::after);
    }

    void unschedule() throws SQLException {
        ScheduleChange.store(source(), before -> null);
    }

    void takeOver(String place) throws SQLException {
        source().ownership(false).grant(BackupPaths.place(place));
    }

    /** @param value 0 deletes the row */
    void write(long row, long value) {
        byte[] key =
                new KeyBytes(CatalogKeys.rows(source().id(), 1)).addNumber(row).toBytes();
        source().transactions().run(transaction -> {
            if (value == 0) {
                transaction.delete(key);
            } else {
                transaction.put(key, StoredNumber.toBytes(value));
            }
            return 0;
        });
    }

    List<Long> content() {
        byte[] rows = CatalogKeys.rows(source().id(), 1);
        return source().transactions().read(reader -> {
            List<Long> values = new ArrayList<>();
            for (KeyCursor cursor = reader.scan(rows, KeyBytes.after(rows), false, 0); cursor.next(); ) {
                values.add(StoredNumber.of(cursor.value()));
            }
            return values;
        });
    }

    String position() {
        Moments now = new Moments(keys.history(), source().id());
        return now.position(now.nowTs());
    }

    long run() {
        return source().ownership(true).identity().id();
    }

    /** Null if FLOTILLA_BACKUP_STATUS() has no row for the database. */
    ScheduleStatus status() {
        Set<Long> databases = new DatabaseDirectory(keys).namesByNumber().keySet();
        return source().transactions()
                .read(reader ->
                        ScheduleStatus.ofAll(reader, databases, clock.nowMs().getAsLong()))
                .get(source().id());
    }

    boolean hasFailed() {
        ScheduleStatus status = status();
        return status != null && status.hasFailed();
    }
}
