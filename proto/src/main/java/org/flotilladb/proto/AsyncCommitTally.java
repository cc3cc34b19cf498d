package org.flotilladb.proto;

import org.flotilladb.proto.CheckStatusResponse.State;

/**
 * Determines the status of an async commit from the status checks of its keys. Clients and Stores share this rule, see
 * docs/internals/transactions.md. Thread-safe.
 */
public final class AsyncCommitTally {
    private int uncheckedKeys;
    private long commitTs;
    private CheckStatusResponse status;

    /**
     * @param uncheckedKeys the number of keys that are not known to have their locks
     * @param minCommitTs the highest min_commit_ts of the known locks
     */
    public AsyncCommitTally(int uncheckedKeys, long minCommitTs) {
        this.uncheckedKeys = uncheckedKeys;
        this.commitTs = minCommitTs;
        commitIfComplete();
    }

    /**
     * Adds the response for one key. Each key counts once.
     *
     * @return whether this response has determined the status
     */
    public synchronized boolean add(CheckStatusResponse key) {
        if (status != null) {
            return false;
        }
        if (key.getState() == State.ALIVE && key.getAsyncCommit()) {
            uncheckedKeys--;
            commitTs = Math.max(commitTs, key.getMinCommitTs());
            commitIfComplete();
        } else {
            // A version or a rollback record is the outcome of all keys. A missing lock leaves the outcome open.
            status = key;
        }
        return status != null;
    }

    private void commitIfComplete() {
        if (uncheckedKeys == 0) {
            status = CheckStatusResponse.newBuilder()
                    .setState(State.COMMITTED)
                    .setCommitTs(commitTs)
                    .build();
        }
    }

    /** COMMITTED, ROLLED_BACK, or NOT_FOUND if a key has no lock yet. Null while more responses are necessary. */
    public synchronized CheckStatusResponse status() {
        return status;
    }
}
