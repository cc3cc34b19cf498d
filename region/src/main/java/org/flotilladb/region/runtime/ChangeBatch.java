package org.flotilladb.region.runtime;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.region.runtime.KvStore.Family;

/**
 * Keeps the changes on the Java heap until they are written, so that a batch that is never written uses no native
 * memory. Used by one thread at a time.
 */
public class ChangeBatch implements KvStore.KvBatch {
    /** Deletes a range if it has an end. Otherwise it puts the value, or deletes the key if the value is null. */
    public record Change(Family family, byte[] key, byte[] value, byte[] end) {}

    private final List<Change> changes = new ArrayList<>();

    private List<String> collections = List.of();

    public List<Change> changes() {
        return changes;
    }

    /** Those to ingest before the changes. */
    public List<String> collections() {
        return collections;
    }

    @Override
    public void ingest(String name) {
        collections = Stream.concat(collections.stream(), Stream.of(name)).toList();
    }

    @Override
    public void put(Family family, byte[] key, byte[] value) {
        changes.add(new Change(family, key, value, null));
    }

    @Override
    public void delete(Family family, byte[] key) {
        changes.add(new Change(family, key, null, null));
    }

    @Override
    public void deleteRange(Family family, byte[] start, byte[] end) {
        changes.add(new Change(family, start, null, end));
    }

    @Override
    public boolean isEmpty() {
        return changes.isEmpty() && collections.isEmpty();
    }
}
