package org.flotilladb.driver;

import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Set;
import java.util.TreeSet;
import org.flotilladb.proto.CallerThread;

/**
 * The nodes in this process that a DataSource uses. A node stops when its last DataSource is closed. Safe for use by
 * many threads.
 */
public final class DataSourceNodes implements AutoCloseable {
    private final Set<Path> directories = new TreeSet<>();
    private boolean closed;

    synchronized void begin(Path directory) throws SQLException {
        if (closed) {
            throw new SQLException(
                    "The DataSource is closed and does not start the node in " + directory + ": create another"
                            + " DataSource.",
                    "08003",
                    90007);
        }
        if (directories.add(directory)) {
            OpenNodes.use(directory);
        }
    }

    /** Ends the use. Stops each node that no other DataSource and no connection uses, before this method returns. */
    @Override
    public void close() {
        Set<Path> ended;
        synchronized (this) {
            closed = true;
            ended = Set.copyOf(directories);
            directories.clear();
        }
        try (CallerThread caller = CallerThread.enter()) {
            ended.forEach(OpenNodes::endUse);
        }
    }
}
