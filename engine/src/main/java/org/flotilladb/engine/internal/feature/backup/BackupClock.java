package org.flotilladb.engine.internal.feature.backup;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** The clocks of backups and restores, and their waits. */
public record BackupClock(LongSupplier nowMs, LongSupplier nanoTime, LongConsumer parkNs) {
    public static final BackupClock SYSTEM =
            new BackupClock(System::currentTimeMillis, System::nanoTime, LockSupport::parkNanos);

    void pause(long durationNs) {
        parkNs.accept(durationNs);
        if (Thread.currentThread().isInterrupted()) {
            throw new KeySpaceException(
                    FailureKind.CANCELLED, "The wait for the restore of the database was interrupted.");
        }
    }
}
