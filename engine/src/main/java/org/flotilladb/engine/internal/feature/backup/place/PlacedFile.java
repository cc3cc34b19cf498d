package org.flotilladb.engine.internal.feature.backup.place;

import java.io.DataInputStream;
import java.io.IOException;

/** A file in a place. It need not exist. */
public record PlacedFile(BackupPlace place, String name) {

    public byte[] read(long offset, int lengthBytes) throws IOException {
        byte[] bytes = new byte[lengthBytes];
        if (lengthBytes > 0) {
            try (DataInputStream in = new DataInputStream(place.read(name, offset, lengthBytes))) {
                in.readFully(bytes);
            }
        }
        return bytes;
    }

    /** Reads the beginning of the file. */
    public byte[] readAtMost(int maxBytes) throws IOException {
        return read(0, (int) Math.min(maxBytes, place.sizeBytes(name)));
    }

    @Override
    public String toString() {
        return place.locate(name);
    }
}
