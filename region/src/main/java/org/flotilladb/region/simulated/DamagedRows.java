package org.flotilladb.region.simulated;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.flotilladb.region.runtime.KvReader;
import org.flotilladb.region.runtime.KvStore.Family;
import org.flotilladb.region.runtime.KvStore.KvSnapshot;
import org.flotilladb.region.runtime.StorageException;

/**
 * Damaged rows of a simulated data disk. Reading one fails, as in a database with a checksum for each block. A new
 * write repairs the row.
 */
public final class DamagedRows {
    private final EnumMap<Family, TreeSet<byte[]>> keys = new EnumMap<>(Family.class);
    private final BiConsumer<Family, byte[]> met;

    /** @param met receives each damaged row that is read */
    DamagedRows(BiConsumer<Family, byte[]> met) {
        this.met = met;
        for (Family family : Family.values()) {
            keys.put(family, new TreeSet<>(Arrays::compareUnsigned));
        }
    }

    private DamagedRows copy() {
        DamagedRows copy = new DamagedRows(met);
        keys.forEach((family, rows) -> copy.of(family).addAll(rows));
        return copy;
    }

    private TreeSet<byte[]> of(Family family) {
        return Objects.requireNonNull(keys.get(family));
    }

    boolean isEmpty() {
        return keys.values().stream().allMatch(TreeSet::isEmpty);
    }

    public void add(Family family, byte[] key) {
        of(family).add(key);
    }

    public void clear() {
        keys.values().forEach(TreeSet::clear);
    }

    /**
     * Called when the rows of {@code [start, end)} are overwritten or deleted. If {@code end} is null, it is only the
     * row {@code start}.
     */
    void replaced(Family family, byte[] start, byte[] end) {
        if (end == null) {
            of(family).remove(start);
        } else {
            of(family).subSet(start, end).clear();
        }
    }

    /** Forgets rows that no longer exist. */
    void retain(KvReader data) {
        keys.forEach((family, rows) -> rows.removeIf(key -> data.get(family, key) == null));
    }

    /** Whether a range contains a damaged row; a null upper bound means no bound. */
    public boolean within(byte[] lower, byte[] upper) {
        return keys.values().stream()
                .anyMatch(rows -> !(upper == null ? rows.tailSet(lower) : rows.subSet(lower, upper)).isEmpty());
    }

    private void check(Family family, byte[] key) {
        if (of(family).contains(key)) {
            met.accept(family, key);
            throw new StorageException(
                    StorageException.Kind.DAMAGED_ROWS, "a block of " + family + " has a wrong checksum");
        }
    }

    /** The same rows, but reads of damaged ones fail. */
    KvReader over(KvReader rows) {
        return isEmpty() ? rows : new Reader(rows, this);
    }

    KvSnapshot over(KvSnapshot view) {
        return isEmpty() ? view : new View(view, copy());
    }

    /** Reverses {@link #over}. */
    static KvReader below(KvReader rows) {
        return rows instanceof Reader reader ? reader.rows : rows;
    }

    private static class Reader implements KvReader {
        private final KvReader rows;
        private final DamagedRows damaged;

        Reader(KvReader rows, DamagedRows damaged) {
            this.rows = rows;
            this.damaged = damaged;
        }

        @Override
        public byte[] get(Family family, byte[] key) {
            damaged.check(family, key);
            return rows.get(family, key);
        }

        @Override
        public Pair first(Family family, byte[] key, byte[] upper) {
            Pair found = rows.first(family, key, upper);
            if (found != null) {
                damaged.check(family, found.key());
            }
            return found;
        }

        @Override
        public KvCursor cursor(Family family, byte[] lower, byte[] upper) {
            return new Cursor(rows.cursor(family, lower, upper), family, damaged);
        }
    }

    private static final class View extends Reader implements KvSnapshot {
        private final KvSnapshot view;

        View(KvSnapshot view, DamagedRows damaged) {
            super(view, damaged);
            this.view = view;
        }

        @Override
        public void close() {
            view.close();
        }
    }

    private record Cursor(KvReader.KvCursor rows, Family family, DamagedRows damaged) implements KvReader.KvCursor {
        private boolean checked(boolean found) {
            if (found) {
                damaged.check(family, rows.key());
            }
            return found;
        }

        @Override
        public boolean seek(byte[] key) {
            return checked(rows.seek(key));
        }

        @Override
        public boolean seekBefore(byte[] key) {
            return checked(rows.seekBefore(key));
        }

        @Override
        public boolean next() {
            return checked(rows.next());
        }

        @Override
        public boolean previous() {
            return checked(rows.previous());
        }

        @Override
        public byte[] key() {
            return rows.key();
        }

        @Override
        public byte[] value() {
            return rows.value();
        }

        @Override
        public void close() {
            rows.close();
        }
    }
}
