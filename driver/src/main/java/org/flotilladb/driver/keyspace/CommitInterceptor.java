package org.flotilladb.driver.keyspace;

/** Decides about each commit of a session that changes rows, so that a test can let it fail. Called by the thread of the session. */
public interface CommitInterceptor {
    /** Runs one of the two, and throws the {@link org.flotilladb.engine.KeySpaceException} that the session is to see, if any. */
    void intercept(Runnable commit, Runnable rollback);
}
