package org.flotilladb.engine.internal.feature.backup.place;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.List;
import java.util.function.Predicate;

/**
 * A directory, or a prefix in a bucket. A file appears there only when it is complete. Reading a missing file throws {@link
 * java.nio.file.NoSuchFileException}, and no other failure does. {@code toString} returns the absolute location, without a separator at
 * its end. Thread-safe.
 */
public interface BackupPlace {
    /** Tells a place whose backups were deleted from one that has vanished. Commit eea2778a has also named a successor in it. */
    String OWNER_FILE = ".flotilla-owner";

    /** The location of a file, as users write it. */
    String locate(String name);

    /** Whether the other place is this one, or lies below it. */
    boolean contains(BackupPlace other) throws IOException;

    default boolean isSameAs(BackupPlace other) throws IOException {
        return contains(other) && other.contains(this);
    }

    /** A folder in this place, which need not exist. */
    BackupPlace below(String name);

    /** Removes a folder that has no complete file, and no writer. A bucket has no such folders. */
    default void deleteIfEmpty(String folder) throws IOException {}

    /** The names of files and of subdirectories, in any order. Empty only if the place certainly has none, or is a missing directory. */
    List<String> list() throws IOException;

    /** A prefix in a bucket always exists, and each request to a missing bucket fails. */
    default boolean isMissing() {
        return false;
    }

    /** The part of {@link #list} above a name. */
    default List<String> listAfter(String name) throws IOException {
        return list().stream().filter(each -> each.compareTo(name) > 0).toList();
    }

    long sizeBytes(String name) throws IOException;

    /** Opens a part of a file, which the file must have. The caller reads no more than this part. */
    InputStream read(String name, long offset, long lengthBytes) throws IOException;

    /** Begins a file that will replace any other with this name. */
    NewFile create(String name) throws IOException;

    /** Does nothing if the file is missing. */
    void delete(String name) throws IOException;

    /** A file that is being written. Closing it discards it, unless it was published. Used by one thread. */
    interface NewFile extends Closeable {

        /** Needs no closing. */
        OutputStream content();

        /** Frees the space of the other unfinished files with such names. Their writers, if they still run, may fail. */
        void discardOthers(Predicate<String> names) throws IOException;

        /** Gives the file its name. Durable on return. */
        void publish() throws IOException;
    }
}
