package org.flotilladb.engine.internal.catalog;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/** What a dropped database leaves for the scheduler of the backups, which may run in another process, and much later. */
public final class DroppedSchedule {
    private final byte[] key;
    private final String name;
    private final byte[] schedule;
    private final byte[] identity;

    private DroppedSchedule(byte[] key, byte[] stored) {
        RowReader in = new RowReader(stored);
        this.key = key;
        this.name = in.text();
        this.schedule = in.block();
        this.identity = in.block();
    }

    /** Does nothing for a database without a schedule. */
    static void record(KeyTransaction drop, String name, long database) {
        byte[] schedule = drop.get(CatalogKeys.backupSchedule(database));
        byte[] identity = drop.get(CatalogKeys.identity(database));
        if (schedule != null && identity != null) {
            RowWriter out = new RowWriter();
            out.text(name);
            out.block(schedule);
            out.block(identity);
            drop.put(
                    new KeyBytes(CatalogKeys.droppedSchedules())
                            .addNumber(database)
                            .toBytes(),
                    out.toBytes());
        }
    }

    /** The oldest database first. */
    public static List<DroppedSchedule> all(KeyTransaction reader) {
        List<DroppedSchedule> all = new ArrayList<>();
        byte[] prefix = CatalogKeys.droppedSchedules();
        for (KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, 0); cursor.next(); ) {
            all.add(new DroppedSchedule(cursor.key(), cursor.value()));
        }
        return all;
    }

    public void remove(KeyTransaction transaction) {
        transaction.makesRoom();
        transaction.delete(key);
    }

    public String name() {
        return name;
    }

    /** The last value of {@link CatalogKeys#backupSchedule}. */
    public byte[] schedule() {
        return schedule;
    }

    /** The last value of {@link CatalogKeys#identity}. */
    public byte[] identity() {
        return identity;
    }
}
