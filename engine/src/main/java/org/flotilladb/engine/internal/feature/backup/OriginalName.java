package org.flotilladb.engine.internal.feature.backup;

import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * Lets a directory with any name replace its original. Once it has taken the place over, its files have the name of the original, and its
 * backups contain this record. So a start without data restores it under either name.
 *
 * @param heir the name of the directory; empty until it has taken the place over
 */
record OriginalName(String name, String heir) {
    private static final int FORMAT = 1;

    boolean isInherited() {
        return !heir.isEmpty();
    }

    /** Called before a database takes over a place whose backups have this name. An unrelated database keeps its own name. */
    static void inherit(BackupSource source, String name) {
        if (!source.isDirectory()) {
            return;
        }
        OriginalName inherited = new OriginalName(name, source.ownName());
        source.transactions().run(transaction -> {
            OriginalName known = find(transaction, source.id());
            if (known == null ? name.equals(source.name()) : name.equals(known.name)) {
                inherited.store(transaction, source.id());
            }
            return 0;
        });
    }

    /** The directory of an heir may be renamed, like any other. */
    static void followDirectory(BackupSource source) {
        String heir = source.ownName();
        source.transactions().run(transaction -> {
            OriginalName known = find(transaction, source.id());
            if (known != null && known.isInherited() && !known.heir.equals(heir)) {
                new OriginalName(known.name, heir).store(transaction, source.id());
            }
            return 0;
        });
    }

    void store(KeyTransaction transaction, long database) {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.text(name);
        out.text(heir);
        transaction.makesRoom();
        transaction.put(CatalogKeys.originalName(database), out.toBytes());
    }

    /** Null if the database has none. */
    static OriginalName find(KeyTransaction reader, long database) {
        return of(reader.get(CatalogKeys.originalName(database)));
    }

    static OriginalName of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT ? null : new OriginalName(in.text(), in.text());
    }
}
