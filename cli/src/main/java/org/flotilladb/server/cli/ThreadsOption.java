package org.flotilladb.server.cli;

import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.server.cli.common.UsageException;
import picocli.CommandLine.Option;

/** The option {@code --threads} of both commands. */
final class ThreadsOption {
    private static final int MAX_THREADS = 16;

    @Option(
            names = "--threads",
            paramLabel = "N",
            description = "Threads that compress a backup, or concurrent transactions of a restore: 1 to " + MAX_THREADS
                    + ", by default " + DatabaseBackups.DEFAULT_THREADS + ".")
    private int threads = DatabaseBackups.DEFAULT_THREADS;

    int count() {
        if (threads < 1 || threads > MAX_THREADS) {
            throw new UsageException("--threads must be from 1 to " + MAX_THREADS + ", it is " + threads);
        }
        return threads;
    }
}
