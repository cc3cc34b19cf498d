package org.flotilladb.region.client.commit;

import java.util.List;
import org.flotilladb.proto.Fence;
import org.flotilladb.proto.LateTimestampRequest;
import org.flotilladb.proto.LockOwner;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.region.client.buffer.WriteBuffer;

/**
 * The transaction that a {@link TransactionCommitter} commits. Neither the transaction nor its caller changes any of this after
 * the commit has started.
 *
 * @param buffer the writes and locks; at least one
 * @param reads the read set to validate, in key order; empty unless the transaction is serializable and writes
 * @param schemaVersions the timestamps at which the writes were planned, by key prefix
 * @param holderTs 0 unless the transaction was renewed; then the start that its row locks have
 * @param startedNs when the transaction took its start timestamp, on the client's monotonic clock
 * @param minCommitTs the highest timestamp that the transaction has read at; the commit timestamp must be above it
 * @param freesSpace whether a Store with a full disk must accept the commit
 * @param late null unless the leader takes the timestamp of the last statement, which needs a commit in one phase
 * @param owner null unless the transaction has row locks that last as long as the lease of its process
 * @param guards the starts of the transactions whose locks must still be held
 */
public record CommitInput(
        WriteBuffer buffer,
        List<ReadRange> reads,
        List<Fence> schemaVersions,
        long startTs,
        long holderTs,
        long startedNs,
        long minCommitTs,
        boolean freesSpace,
        LateTimestampRequest late,
        LockOwner owner,
        List<Long> guards) {}
