package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.backup.RestoreSource;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.feature.backup.file.RestorePoint;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.memory.MemoryCluster;

/** A database on fake disks with its scheduler, whose threads the test replaces. Its content is a few rows with numbers. */
final class OperatedDatabase {
    static final BackupListener SILENT = (phase, doneKeys, totalKeys, doneBytes) -> {};
    private static final String NAME = "main";

    final MemoryCluster disks;
    final BackupClock clock;
    final BackupScheduler scheduler;
    private final KeySpace keys;

    OperatedDatabase(MemoryCluster disks, BackupClock clock) {
        this.disks = disks;
        this.clock = clock;
        this.keys = disks.process();
        this.scheduler = new BackupScheduler(() -> keys, clock);
        disks.advance(0, clock.nowMs().getAsLong());
    }

    RestoreTarget target() {
        return new RestoreTarget(keys, NAME, "SA", "", false);
    }

    private BackupSource source() {
        return BackupSource.of(keys, new DatabaseDirectory(keys).number(NAME), NAME, clock);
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
        ScheduleFunctions.store(
                source(),
                new BackupSchedule(place, 86_400, keepDays, clock.nowMs().getAsLong(), logSeconds)::after);
    }

    void takeOver(String place) throws SQLException {
        source().ownership(false).grant(BackupPaths.place(place));
    }

    /** @param value 0 deletes the row */
    void write(int row, long value) {
        byte[] key = new KeyBytes(CatalogKeys.rows(source().id(), 1)).add(row).toBytes();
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

    ScheduleStatus status() {
        return source().transactions()
                .read(reader -> ScheduleStatus.of(reader, source().id()))
                .orElseThrow();
    }
}
