package org.flotilladb.engine.internal.sequence;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.schema.Schema;
import org.h2.schema.Sequence;

/**
 * The sequences of a mirror, and their records in the key space. A record contains the start of the next block and the
 * generation of the sequence. Safe for many threads.
 */
public final class SequenceRecords {
    private final MirrorContext mirror;

    SequenceRecords(MirrorContext mirror) {
        this.mirror = mirror;
    }

    /** Returns all sequences except temporary ones. */
    List<Sequence> sequences() {
        List<Sequence> all = new ArrayList<>();
        for (Schema schema : mirror.database().getAllSchemas()) {
            for (Sequence sequence : schema.getAllSequences()) {
                if (!sequence.isTemporary()) {
                    all.add(sequence);
                }
            }
        }
        return all;
    }

    byte[] key(int id) {
        return CatalogKeys.sequence(mirror.databaseId(), id);
    }

    /** Reads the records of sequences. A record is null if no process has taken values so far. */
    List<byte[]> read(List<Sequence> sequences) {
        List<byte[]> keys = new ArrayList<>(sequences.size());
        sequences.forEach(sequence -> keys.add(key(sequence.getId())));
        return mirror.transactions().read(reader -> reader.getAll(keys));
    }

    /**
     * Returns the values of a block from {@code end} on, so that the next process takes them.
     *
     * @return false if another process has taken the next block before, so that the values still belong to this process
     */
    boolean returnValues(int id, long end, SequenceBlock block) {
        byte[] expected = block.stored();
        try {
            return mirror.transactions().run(own -> {
                        if (!Arrays.equals(own.get(key(id)), expected)) {
                            return 0;
                        }
                        own.put(key(id), SequenceBlock.stored(end, false, block.generation));
                        return 1;
                    })
                    == 1;
        } catch (KeySpaceException e) {
            // The transaction may have been committed. Other processes then take these values.
            return true;
        }
    }
}
