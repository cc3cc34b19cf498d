package org.flotilladb.engine.factory;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.util.function.Supplier;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.engine.internal.lob.SpooledLob;
import org.h2.store.DataHandler;
import org.h2.value.ValueBlob;
import org.h2.value.ValueClob;

/**
 * Creates LOB values of any size from streams. Values up to {@link #MAX_MEMORY_BYTES} are kept on the heap, larger ones
 * in a temporary file of this process. They can be read repeatedly, on any thread and in any session.
 */
public final class LobValues {
    /** The largest value that is kept on the heap, and also the largest that is stored in its row. */
    public static final int MAX_MEMORY_BYTES = SpooledLob.MAX_MEMORY_BYTES;

    private LobValues() {}

    /** Creates LOBs for a session of H2 that has no database. */
    public static DataHandler handler() {
        return SpooledLob.HANDLER;
    }

    /** The size of the temporary files of this process, also of those for large results. */
    public static long temporaryBytes() {
        return TemporaryFile.allBytes();
    }

    /**
     * Reads a stream of bytes.
     *
     * @param length the maximum number of bytes to read; negative: all
     */
    public static ValueBlob blob(InputStream in, long length) throws IOException {
        return SpooledLob.blob(in, length);
    }

    /**
     * Reads a stream of characters.
     *
     * @param length the maximum number of characters to read; negative: all
     */
    public static ValueClob clob(Reader in, long length) throws IOException {
        return SpooledLob.clob(in, length);
    }

    /**
     * Returns a parameter for {@code setObject} that opens the source whenever it is read, and so needs no copy.
     *
     * @param characters those of a CLOB, whose source is in UTF-8; -1 for a BLOB
     */
    public static Object parameter(Supplier<InputStream> source, long sizeBytes, long characters) {
        return SpooledLob.ofSource(source::get, sizeBytes, characters);
    }
}
