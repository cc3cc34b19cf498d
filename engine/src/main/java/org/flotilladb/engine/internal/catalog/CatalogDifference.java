package org.flotilladb.engine.internal.catalog;

import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.DbObject;
import org.jspecify.annotations.Nullable;

/**
 * The rows of the catalog that one or more versions have changed. A ring of keys has it for each of the last versions, so a process
 * reads only these rows. Used by one thread.
 */
public final class CatalogDifference {
    /** A mirror that is further behind must load the whole catalog. */
    static final int KEPT_VERSIONS = 4096;

    private final Set<Integer> ids = new TreeSet<>();
    private boolean isPlain = true;
    private boolean changesIdentity;

    /** Adds a row. A definition is null if the row does not exist. */
    void add(int id, @Nullable Definition before, @Nullable Definition after) {
        ids.add(id);
        boolean isIdentity = before != null && before.isIdentity();
        changesIdentity |= isIdentity;
        isPlain &=
                (before == null || before.belongsToTable() || isIdentity) && (after == null || !hasWideEffect(after));
    }

    /** A function may take the place of one of H2. */
    private static boolean hasWideEffect(Definition added) {
        return Set.of(DbObject.SETTING, DbObject.USER, DbObject.FUNCTION_ALIAS, DbObject.AGGREGATE)
                .contains(added.type());
    }

    public Set<Integer> ids() {
        return Collections.unmodifiableSet(ids);
    }

    /**
     * Whether the versions have only added objects, and changed the tables that {@link CatalogVersion} names. They then mean nothing
     * to the users, or to a valid statement on other tables.
     */
    public boolean isPlain() {
        return isPlain;
    }

    /** @param hasFences false if the version names no table, as after ALTER SEQUENCE for an identity column */
    void write(KeyTransaction transaction, long database, long version, boolean hasFences) {
        RowWriter out = new RowWriter();
        out.number(version);
        out.write(isPlain && (hasFences || !changesIdentity) ? 1 : 0);
        out.number(ids.size());
        ids.forEach(out::number);
        transaction.put(key(database, version), out.toBytes());
    }

    /** Returns the difference between two versions, or null if it is unknown. Needs one request. */
    public static @Nullable CatalogDifference between(KeyTransaction reader, long database, long from, long to) {
        if (to < from || to - from > KEPT_VERSIONS) {
            return null;
        }
        List<byte[]> keys = LongStream.rangeClosed(from + 1, to)
                .mapToObj(version -> key(database, version))
                .toList();
        CatalogDifference all = new CatalogDifference();
        long version = from;
        for (byte[] stored : keys.isEmpty() ? keys : reader.peekAll(keys)) {
            RowReader in = stored == null ? null : new RowReader(stored);
            if (in == null || in.number() != ++version) {
                return null;
            }
            all.isPlain &= in.next() != 0;
            for (int left = in.count(); left > 0; left--) {
                all.ids.add((int) in.number());
            }
        }
        return all;
    }

    private static byte[] key(long database, long version) {
        return CatalogKeys.catalogDifference(database, version % KEPT_VERSIONS);
    }
}
