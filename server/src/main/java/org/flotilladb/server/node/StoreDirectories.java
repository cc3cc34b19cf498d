package org.flotilladb.server.node;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.driver.EmbeddedNodeProvider;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.rocksdb.DataDirectory;

/**
 * Locates the Stores of a database. One Store uses the directory itself. Several Stores use its subdirectories {@code
 * node-1}, {@code node-2}, and so on. The file {@code NODES} contains their number; it is durable before the first
 * Store is created.
 */
final class StoreDirectories {
    private static final String COUNT = "NODES";
    private static final String IDENTITY = "FLOTILLA";

    private StoreDirectories() {}

    /** Whether there is a database in the directory. */
    static boolean hold(Path path) {
        return Files.exists(path.resolve(IDENTITY)) || Files.exists(path.resolve(COUNT));
    }

    /** Whether the directory contains the directories of several Stores. */
    static boolean haveSeveralStores(Path path) {
        return Files.exists(path.resolve(COUNT));
    }

    /**
     * Returns the directory of each Store in order.
     *
     * @param nodes the number of Stores; 0: the present number, or one for a new directory
     * @throws StorageException if the directory has another number of Stores; the directory is not changed
     */
    static List<Path> of(Path path, int nodes) {
        int present = present(path);
        if (nodes != 0 && present != 0 && nodes != present) {
            throw refused("The database in " + path + " has "
                    + (present == 1 ? "1 Store" : present + " Stores") + " and cannot be opened with NODES=" + nodes
                    + ": leave NODES out.");
        }
        int count = nodes == 0 ? Math.max(1, present) : nodes;
        if (count == 1) {
            return List.of(path);
        }
        if (present == 0) {
            DataDirectory.requireRocksDb();
            DataDirectory.checkNoOtherFiles(path);
            note(path, count);
        }
        List<Path> directories = new ArrayList<>();
        for (int i = 1; i <= count; i++) {
            directories.add(path.resolve("node-" + i));
        }
        return directories;
    }

    /** Returns the number of Stores in the directory; 0 if there is no database. */
    private static int present(Path path) {
        Path file = path.resolve(COUNT);
        if (!Files.exists(file)) {
            return Files.exists(path.resolve(IDENTITY)) ? 1 : 0;
        }
        try {
            int count = Integer.parseInt(
                    Files.readString(file, StandardCharsets.UTF_8).trim());
            if (count >= 2 && count <= EmbeddedNodeProvider.MAX_NODES) {
                return count;
            }
        } catch (IOException | NumberFormatException e) {
            throw new StorageException(StorageException.Kind.CORRUPT, unreadable(file), e);
        }
        throw new StorageException(StorageException.Kind.CORRUPT, unreadable(file));
    }

    private static String unreadable(Path file) {
        return file + " must contain the number of Stores in this directory, from 2 to"
                + " " + EmbeddedNodeProvider.MAX_NODES
                + ": write the number of the directories node-1, node-2, ... into it.";
    }

    private static void note(Path path, int count) {
        try {
            Files.createDirectories(path);
            LocalFiles.replace(path.resolve(COUNT), count + "\n");
        } catch (AtomicMoveNotSupportedException e) {
            throw refused("The file system of " + path + " does not support atomic renames: use a local directory.");
        } catch (IOException e) {
            throw DataDirectory.cannotCreate(path, e);
        }
    }

    private static StorageException refused(String message) {
        return new StorageException(StorageException.Kind.REFUSED, message);
    }
}
