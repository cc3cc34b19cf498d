package org.flotilladb.server.node;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.concurrent.TimeUnit;
import org.flotilladb.driver.keyspace.ClusterKeySpaces;
import org.flotilladb.driver.keyspace.DirectoryHost;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.proto.MessageTransport.Failure;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.storage.rocksdb.DataDirectory;

/**
 * Opens a directory with AUTO_SERVER. Only the lock of the directory decides which process is the host. The others read its ports from a file,
 * which may be left over from a killed process, and so they try the lock and the ports in turn. Stateless.
 */
final class SharedDirectory {
    /** A host writes its file just after it has taken the lock. */
    private static final long MAX_WAIT_FOR_HOST_MS = 10_000;

    /** A host may recover or restore its database first. */
    private static final long MAX_WAIT_FOR_DATABASE_MS = 60_000;

    private static final long PAUSE_MS = 100;

    private SharedDirectory() {}

    interface AsHost {
        KeySpace open() throws SQLException;
    }

    /** @param loginTimeoutSeconds 0: the default */
    static KeySpace open(Path path, AsHost asHost, int loginTimeoutSeconds) throws SQLException {
        long limitMs = loginTimeoutSeconds > 0 ? loginTimeoutSeconds * 1000L : MAX_WAIT_FOR_DATABASE_MS;
        long startNs = System.nanoTime();
        long hostSeenMs = 0;
        while (true) {
            try {
                return asHost.open();
            } catch (SQLException e) {
                if (!(e.getCause() instanceof StorageException.InUse)) {
                    throw e;
                }
            }
            DirectoryHost host = read(path);
            DirectoryHost.Refusal refusal = null;
            try {
                if (host != null) {
                    return ClusterKeySpaces.connect(host);
                }
            } catch (DirectoryHost.Refusal e) {
                refusal = e;
            }
            long waitedMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNs);
            boolean isOpening = refusal != null && refusal.kind() == Failure.Kind.LOGIN_UNAVAILABLE;
            hostSeenMs = isOpening ? waitedMs : hostSeenMs;
            if (waitedMs >= Math.min(limitMs, hostSeenMs + MAX_WAIT_FOR_HOST_MS)) {
                throw inUse(
                        path,
                        isOpening
                                ? "is still opening it: connect again later."
                                : "does not serve it"
                                        + (refusal == null ? "" : " (" + refusal.getMessage() + ")")
                                        + ": add ;AUTO_SERVER=TRUE to the URL of that process, or stop it.",
                        null);
            }
            pause(path);
        }
    }

    private static DirectoryHost read(Path path) throws SQLException {
        try {
            return DirectoryHost.read(path.resolve(DataDirectory.HOST), path);
        } catch (AccessDeniedException e) {
            throw inUse(path, "belongs to another user: run both as the same user, or start a server.", e);
        } catch (IOException e) {
            throw inUse(path, "cannot be found (" + e + "): check the disk.", e);
        }
    }

    private static void pause(Path path) throws SQLException {
        try {
            Thread.sleep(PAUSE_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw inUse(path, "had not answered when this thread was interrupted.", e);
        }
    }

    private static SQLException inUse(Path path, String why, Exception cause) {
        return new SQLException(
                "The data directory " + path + " is in use by another process, which " + why, "08001", 90020, cause);
    }
}
