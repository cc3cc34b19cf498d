package org.flotilladb.engine.internal.table;

import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.TextOrder;
import org.flotilladb.engine.internal.codec.TextOrderRecord;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.IndexRebuild;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.value.CompareMode;

/**
 * The indexes of one mirror whose keys depend on the order of texts. With a collation, this order comes from the Java
 * version or from icu4j. The catalog records it ({@link TextOrderRecord}) when the first such index is created. A process with
 * another order would not find existing entries, and other processes would not find the entries that it writes. So it
 * cannot use these indexes before {@link IndexRebuild} has written them again.
 *
 * <p>Databases without a collation have the same order in all processes, and need no checks. Safe for many threads.
 */
public final class TextIndexes {

    private final MirrorVersion mirror;
    private boolean loaded;
    private CompareMode mode;
    /** The order of texts in this process. Null without a collation. */
    private TextOrder order;
    /** The recorded order. Null if there is no record. */
    private volatile TextOrderRecord rules;

    private volatile boolean usable;

    TextIndexes(MirrorVersion mirror) {
        this.mirror = mirror;
    }

    /**
     * Called when H2 creates the object of such an index.
     *
     * @param isFirst whether the index itself is new, and the only one. The caller has then locked the catalog
     * @return the generation, which is a part of the keys of all entries
     */
    synchronized long open(CompareMode present, BooleanSupplier isFirst) {
        if (!loaded || !present.equals(mode)) {
            load(present);
        }
        if (order != null && isFirst.getAsBoolean()) {
            // No index is left that has the recorded order.
            TextOrderRecord own = ownRules(generation(), Set.of());
            mirror.transactions().run(recorder -> {
                recorder.put(recordKey(), own.toBytes());
                return 0;
            });
            rules = own;
            usable = true;
        }
        return generation();
    }

    /** Called before a mirror loads more indexes. Another process may have recorded its order with the first one. */
    public synchronized void refresh() {
        if (order != null) {
            load(mode);
        }
    }

    private void load(CompareMode present) {
        rules = TextOrderRecord.of(mirror.transactions().read(reader -> reader.get(recordKey())));
        order = TextOrder.of(present);
        mode = present;
        loaded = true;
        usable = order == null || (rules != null && rules.fingerprint().equals(order.fingerprint()));
    }

    private byte[] recordKey() {
        return CatalogKeys.keyRules(mirror.databaseId());
    }

    /** Returns the generation, which is a part of the keys of all entries. */
    public long generation() {
        TextOrderRecord known = rules;
        return known == null ? 0 : known.generation();
    }

    /** Returns the record for indexes whose entries all have the order of this process. */
    public synchronized TextOrderRecord ownRules(long generation, Set<Integer> withDuplicates) {
        return new TextOrderRecord(
                generation,
                order == null ? "" : order.fingerprint(),
                order == null ? "" : order.description(),
                withDuplicates);
    }

    boolean hasDuplicates(int index) {
        TextOrderRecord known = rules;
        return known != null && known.withDuplicates().contains(index);
    }

    /** Returns whether the mirror has indexes that this process cannot use. */
    public synchronized boolean needRebuild() {
        return loaded && !usable;
    }

    /** Called before each use of an index. Throws if this process cannot use it. */
    void checkUsable() {
        if (!usable) {
            throw SqlErrorConverter.convert(new KeySpaceException(FailureKind.REFUSED, refusal()));
        }
    }

    private synchronized String refusal() {
        String made = rules == null ? "another Java version or other settings" : rules.description();
        return "The indexes of this database were created with " + made + ". This process uses " + order.description()
                + ", which orders strings in another way. Use the Java version, locale providers and icu4j version of"
                + " the indexes, or let an administrator run CALL FLOTILLA_REBUILD_INDEXES() in this process. Then all"
                + " processes need the versions of this one.";
    }

    /**
     * Checks a database of an earlier version, which has indexes but no record. This process can use the indexes if it
     * encodes the same key for each entry. Called when the mirror is opened.
     */
    public synchronized void verify(Predicate<KeyTransaction> entriesFit) {
        if (!loaded || usable || rules != null) {
            return;
        }
        if (!mirror.transactions().read(entriesFit::test)) {
            return;
        }
        TextOrderRecord own = ownRules(0, Set.of());
        mirror.transactions().run(recorder -> {
            if (recorder.get(recordKey()) == null) {
                recorder.put(recordKey(), own.toBytes());
            }
            return 0;
        });
        load(mode);
    }
}
