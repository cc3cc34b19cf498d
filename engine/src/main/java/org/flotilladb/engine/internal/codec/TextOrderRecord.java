package org.flotilladb.engine.internal.codec;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * The rules by which a database's index entries order texts, as recorded in the catalog.
 *
 * @param generation a part of the keys of all entries that depend on the rules; each rebuild has a new one
 * @param fingerprint of the rules, see {@link TextOrder#fingerprint}; empty without a collation
 * @param description the source of the rules, for messages
 * @param withDuplicates the numbers of unique indexes in which the last rebuild has found rows with equal values
 */
public record TextOrderRecord(long generation, String fingerprint, String description, Set<Integer> withDuplicates) {
    private static final int FORMAT = 1;

    public byte[] toBytes() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (DataOutputStream out = new DataOutputStream(bytes)) {
            out.writeByte(FORMAT);
            out.writeLong(generation);
            out.writeUTF(fingerprint);
            out.writeUTF(description);
            out.writeInt(withDuplicates.size());
            for (int index : withDuplicates) {
                out.writeInt(index);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** @return null if the catalog has no record */
    public static TextOrderRecord of(byte[] stored) {
        if (stored == null) {
            return null;
        }
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(stored))) {
            int format = in.readByte();
            if (format != FORMAT) {
                throw new KeySpaceException(
                        FailureKind.REFUSED,
                        "A newer version of Flotilla has rebuilt the indexes of this database (format " + format
                                + " of their rules, this version knows " + FORMAT + "): use that version.");
            }
            long generation = in.readLong();
            String fingerprint = in.readUTF();
            String description = in.readUTF();
            Set<Integer> withDuplicates = new TreeSet<>();
            for (int left = in.readInt(); left > 0; left--) {
                withDuplicates.add(in.readInt());
            }
            return new TextOrderRecord(generation, fingerprint, description, withDuplicates);
        } catch (IOException e) {
            throw new KeySpaceException(
                    FailureKind.INTERNAL, "The catalog's record of the text order of indexes is damaged.", e);
        }
    }
}
