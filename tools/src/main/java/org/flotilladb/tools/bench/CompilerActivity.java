package org.flotilladb.tools.bench;

import java.sql.Connection;
import java.sql.SQLException;
import org.flotilladb.base.JitCompilers;

/** Shows when a warm-up may end. It watches the JIT compilers of this process and of the nodes of a cluster. Used by one thread. */
public final class CompilerActivity {
    /** The JIT compilers are quiet when together they work for less than this part of the time. */
    private static final double QUIET_SHARE = 0.1;

    private final Connection connection;
    private final long beforeMs;

    /** Begins to watch. */
    public CompilerActivity(Connection connection) throws SQLException {
        this.connection = connection;
        this.beforeMs = compilerMs(connection);
    }

    /** @param seconds how long the load has run since the creation of this object */
    public boolean wasQuiet(double seconds) throws SQLException {
        return isQuiet(compilerMs(connection) - beforeMs, seconds);
    }

    static boolean isQuiet(double compilerMs, double seconds) {
        return compilerMs < QUIET_SHARE * seconds * 1000;
    }

    private static long compilerMs(Connection connection) throws SQLException {
        String url = connection.getMetaData().getURL();
        boolean isNode = url.startsWith("jdbc:flotilla:node:");
        // The status of a cluster includes the node of this process.
        long ownMs = isNode ? 0 : JitCompilers.totalMs();
        if (!isNode && !url.startsWith("jdbc:flotilla://")) {
            return ownMs;
        }
        return ownMs + NodeCounters.sums(connection, "compiler_ms").getOrDefault("compiler_ms", 0L);
    }
}
