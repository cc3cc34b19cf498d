package org.flotilladb.region.storage.rocksdb;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.flotilladb.region.runtime.StorageException;

/**
 * Keeps other processes out of a data directory. Thread-safe.
 *
 * <p>POSIX ends the locks of a process on a file when the process closes any descriptor of that file, as an application
 * does that copies its directory. Two measures cover this:
 *
 * <ol>
 *   <li>{@code LOCK.pid} names the holder. Linux shows whether that process still has {@code LOCK} open.
 *   <li>The holder {@linkplain #renew renews} its lock, against processes that cannot see it: those of other
 *       containers, users or systems.
 * </ol>
 */
final class DirectoryLock implements AutoCloseable {
    static final String FILE = "LOCK";
    static final String HOLDER = "LOCK.pid";

    /** Beyond the end of the file, because Windows lets no other handle read locked bytes. */
    private static final long FIRST_BYTE = 1 << 30;

    private final Path directory;
    private final FileChannel channel;
    /** Java must release a lock to take it again. Meanwhile the other one protects the directory. */
    private final FileLock[] locks = new FileLock[2];

    private DirectoryLock(Path directory, FileChannel channel) {
        this.directory = directory;
        this.channel = channel;
    }

    /** @throws StorageException of the kind REFUSED if the directory is in use or cannot be written */
    static DirectoryLock take(Path directory) {
        try {
            DirectoryLock lock = new DirectoryLock(
                    directory,
                    FileChannel.open(directory.resolve(FILE), StandardOpenOption.CREATE, StandardOpenOption.WRITE));
            boolean taken = false;
            try {
                if (lock.lockBytes() && !lock.hasOtherHolder()) {
                    lock.writeHolder();
                    taken = true;
                }
            } finally {
                if (!taken) {
                    lock.channel.close();
                }
            }
            if (taken) {
                return lock;
            }
        } catch (OverlappingFileLockException e) {
            throw new StorageException.InUse(
                    "The data directory " + directory + " is in use in this process, by a server or by another class"
                            + " loader, such as an application's that was redeployed: close it there.",
                    e);
        } catch (IOException e) {
            throw new StorageException(
                    StorageException.Kind.REFUSED,
                    "Cannot lock the data directory " + directory + " (" + e.getMessage()
                            + "): check that this user may write to it.",
                    e);
        }
        throw new StorageException.InUse(
                "The data directory " + directory + " is in use by another process: stop that one. If it is a node, you"
                        + " can instead connect to it (jdbc:flotilla://host:port/NAME). With ;AUTO_SERVER=TRUE in both URLs, processes"
                        + " share a file: database for everything but a restore.",
                null);
    }

    private synchronized boolean lockBytes() throws IOException {
        // After a failure, the missing lock comes first, so that the other one is not released without a substitute.
        int first = locks[0] != null && (locks[1] == null || !locks[1].isValid()) ? 1 : 0;
        return lockByte(first) && lockByte(1 - first);
    }

    private boolean lockByte(int index) throws IOException {
        if (locks[index] != null) {
            locks[index].release();
        }
        locks[index] = channel.tryLock(FIRST_BYTE + index, 1, false);
        return locks[index] != null;
    }

    /** Takes the lock again, in case the operating system has ended it. */
    void renew() {
        try {
            lockBytes();
        } catch (IOException | OverlappingFileLockException e) {
            // The lock was closed, or an attempt to open the directory holds a byte until it is refused.
        }
    }

    /** Compares files, not only IDs: the holder may have ended, and a copy of an open directory names it too. */
    private boolean hasOtherHolder() {
        try {
            long pid =
                    Long.parseLong(Files.readString(directory.resolve(HOLDER)).strip());
            if (pid == ProcessHandle.current().pid()) {
                return false;
            }
            try (DirectoryStream<Path> open =
                    Files.newDirectoryStream(Path.of("/proc/" + pid + "/fd"), this::isLockFile)) {
                return open.iterator().hasNext();
            }
        } catch (IOException | DirectoryIteratorException | NumberFormatException e) {
            // There is no such process, or it cannot be seen from here.
            return false;
        }
    }

    private boolean isLockFile(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).endsWith(FILE)
                    && Files.isSameFile(descriptor, directory.resolve(FILE));
        } catch (IOException e) {
            // The descriptor was closed since it was listed.
            return false;
        }
    }

    private void writeHolder() {
        try {
            Files.writeString(directory.resolve(HOLDER), ProcessHandle.current().pid() + "\n");
        } catch (IOException e) {
            // A directory on a full disk must open, so that rows can be read and deleted.
        }
    }

    @Override
    public synchronized void close() {
        if (!channel.isOpen()) {
            return;
        }
        try (channel) {
            Files.deleteIfExists(directory.resolve(HOLDER));
        } catch (IOException e) {
            // A process that has closed LOCK is no holder, whatever the file says.
        }
    }
}
