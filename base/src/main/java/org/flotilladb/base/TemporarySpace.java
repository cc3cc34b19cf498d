package org.flotilladb.base;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/** Limits the total size of some temporary files, such as those of the open transactions of a database. Thread-safe. */
public final class TemporarySpace {
    static final String FILE_PREFIX = "flotilla-temporary-";

    static {
        deleteFilesOfKilledProcesses();
    }

    private final AtomicLong usedBytes = new AtomicLong();
    private final long maxBytes;
    private final String setting;

    /** @param setting the name under which the user can raise the limit */
    public TemporarySpace(long maxBytes, String setting) {
        this.maxBytes = maxBytes;
        this.setting = setting;
    }

    /**
     * Windows cannot delete an open {@link TemporaryFile}. So a killed process leaves its files, and those of running
     * processes are safe from this method. It runs when a process opens its first directory or temporary file.
     */
    private static void deleteFilesOfKilledProcesses() {
        File directory = new File(System.getProperty("java.io.tmpdir"));
        File[] files = LocalFiles.isPosix(Path.of(""))
                ? null
                : directory.listFiles((in, name) -> name.startsWith(FILE_PREFIX));
        if (files != null) {
            Arrays.stream(files).forEach(File::delete);
        }
    }

    public static TemporarySpace unlimited() {
        return new TemporarySpace(Long.MAX_VALUE, "");
    }

    /** The limit refuses a write. The disk may still have room. */
    private static final class LimitException extends IOException {
        private static final long serialVersionUID = 1L;
    }

    public long usedBytes() {
        return usedBytes.get();
    }

    void take(long bytes) throws IOException {
        if (usedBytes.addAndGet(bytes) > maxBytes) {
            giveBack(bytes);
            throw new LimitException();
        }
    }

    void giveBack(long bytes) {
        usedBytes.addAndGet(-bytes);
    }

    /** Tells the user why a file of a transaction has failed, and what to do. */
    public String describe(IOException failure) {
        return failure instanceof LimitException
                ? "The transaction is too large: the temporary files of the open transactions would exceed their limit of "
                        + maxBytes + " bytes. Roll it back, and commit more often or raise " + setting + "."
                : "A large transaction needs temporary files in " + System.getProperty("java.io.tmpdir") + ": "
                        + failure.getMessage() + ". Make room there, or set java.io.tmpdir to another directory.";
    }
}
