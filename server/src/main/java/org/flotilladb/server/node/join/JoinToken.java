package org.flotilladb.server.node.join;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.SeededRandom;

/**
 * Identifies an empty directory while it joins a cluster. The token is a random number in the file {@code JOIN}, which
 * is durable before the node sends its first request. A node that repeats the request after a crash therefore receives
 * the same Store.
 */
public final class JoinToken {
    private static final String FILE = "JOIN";

    private JoinToken() {}

    /** Returns the token of the directory, and creates it if there is none. It is never 0. */
    public static long of(Path directory) {
        Path file = directory.resolve(FILE);
        try {
            if (Files.exists(file)) {
                return Long.parseUnsignedLong(
                        Files.readString(file, StandardCharsets.UTF_8).trim(), 16);
            }
            long random = SeededRandom.fromSystem().nextLong();
            long token = random == 0 ? 1 : random;
            LocalFiles.replace(file, Long.toHexString(token) + "\n");
            return token;
        } catch (NumberFormatException e) {
            throw new StorageException(
                    StorageException.Kind.CORRUPT, file + " is damaged: empty the directory and join again.", e);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Kind.IO, "Cannot write " + file + ": " + e.getMessage() + ".", e);
        }
    }
}
