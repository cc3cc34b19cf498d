package org.flotilladb.engine;

import java.util.Map;

/**
 * Starts jobs in one database, in the name of one user. The methods block, and throw {@link
 * org.flotilladb.engine.keyspace.KeySpaceException}. Thread-safe.
 */
public interface DatabaseJobs {

    /**
     * Records a new job that this process owns.
     *
     * @param description what {@code FLOTILLA.JOBS} shows. It also identifies the job for {@link #resume}
     */
    OwnedJob start(JobKind kind, String description);

    /**
     * Takes over the user's unfinished job with this description. If its process has crashed, this waits until the lease
     * has ended. Fails with REFUSED if another process still runs the job.
     *
     * @return null if there is no such job
     */
    OwnedJob resume(JobKind kind, String description);

    /** Returns the checkpoints of the user's unfinished jobs by their descriptions, the oldest first. */
    Map<String, byte[]> unfinished(JobKind kind);
}
