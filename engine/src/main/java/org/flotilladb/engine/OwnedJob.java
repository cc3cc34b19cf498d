package org.flotilladb.engine;

import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * A job that this process runs. A timer renews its lease and publishes its progress. {@link #step} and {@link #save}
 * throw a {@link org.flotilladb.engine.keyspace.KeySpaceException}: CANCELLED after {@code FLOTILLA_CANCEL_JOB}, and
 * REFUSED if another process has taken the job over. Thread-safe.
 */
public interface OwnedJob extends AutoCloseable {

    /** A part of the work, which should take less than 100 ms. The thread that has begun it closes it. */
    interface Step extends AutoCloseable {
        @Override
        void close();
    }

    long id();

    /** Reads the last committed checkpoint. It is empty before the first one. */
    byte[] checkpoint();

    /**
     * Begins a part of the work. While other clients use the cluster, this first pauses so that they keep their
     * throughput. Several threads may run steps, but a thread must not nest them.
     */
    Step step();

    /**
     * Sets the progress, from which the remaining time is estimated. Makes no request.
     *
     * @param total in the unit of {@code done}; 0 if it is unknown
     */
    void progress(String phase, long done, long total);

    /** Adds a checkpoint to a transaction. The transaction then commits only while this process owns the job. */
    void save(KeyTransaction transaction, byte[] checkpoint);

    /** Commits a checkpoint. */
    void save(byte[] checkpoint);

    /** Records that the job has succeeded. */
    void finish();

    /** Records that the job has failed, or has ended after its cancellation. Does nothing for another owner's job. */
    void fail(String message);

    /** Releases the lease of a job that has not ended, so that another process can continue at once. Never throws. */
    @Override
    void close();
}
