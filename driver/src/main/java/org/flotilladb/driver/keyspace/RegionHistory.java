package org.flotilladb.driver.keyspace;

import com.google.protobuf.ByteString;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.driver.cluster.BlockingCalls;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.ChangesRequest;
import org.flotilladb.proto.HistoryHold;
import org.flotilladb.proto.HistoryResponse;
import org.flotilladb.proto.KeyChange;
import org.flotilladb.proto.ReadRange;
import org.flotilladb.region.client.VersionHistory;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.client.read.ChangeReader;

/** The past of a {@link RegionKeySpace}. Safe for use by many threads. */
final class RegionHistory implements KeyHistory {
    private final RegionKeySpace present;
    private final VersionHistory client;
    private final KeyScope scope;

    /** 0 until it is known. */
    private volatile long clusterId;

    RegionHistory(RegionKeySpace present, KeyScope scope) {
        this.present = present;
        this.client = present.client().history();
        this.scope = scope;
    }

    @Override
    public long now() {
        return BlockingCalls.await(client.now());
    }

    @Override
    public long origin() {
        if (clusterId == 0) {
            clusterId = BlockingCalls.await(client.limits()).getClusterId();
        }
        return clusterId;
    }

    @Override
    public Limits limits() {
        HistoryResponse limits = BlockingCalls.await(client.limits());
        long keptFromTs = present.isInMemory() ? client.firstTs() : 0;
        return new Limits(
                Math.max(limits.getSafePoint() + 1, keptFromTs),
                limits.getClockOffsetMs() == 0 ? limits.getClockWrongUntil() : limits.getOffsetAfter(),
                limits.getClockOffsetMs());
    }

    @Override
    public KeySpace at(long timestamp) {
        return new PastKeySpace(
                present, scope.readOnly(), timestamp, client.keep(timestamp), e -> explained(e, timestamp));
    }

    /** For a transaction, missing versions are a reason to run again. A moment of the past stays too old. */
    private KeySpaceException explained(KeySpaceException e, long timestamp) {
        if (!(e.getCause() instanceof ClientException cause) || cause.kind() != FailureKind.TOO_OLD) {
            return e;
        }
        Limits limits = limits();
        return new KeySpaceException(
                FailureKind.NO_HISTORY,
                "The history does not reach back to " + Instant.ofEpochMilli(limits.wallMs(timestamp))
                        + ": the oldest readable moment is "
                        + Instant.ofEpochMilli(limits.wallMs(limits.oldestTs()) + 1)
                        + (present.isInMemory()
                                ? ". A database in memory has a history only after its first FLOTILLA_POSITION(), and as long as"
                                : ". A backup may have the state, and the future history is as long as")
                        + " the placement setting retention_ms says.");
    }

    @Override
    public <E extends Exception> void changes(
            List<byte[]> prefixes,
            long afterTs,
            long upToTs,
            boolean withOldValues,
            NextVersion first,
            PageReceiver<E> pages)
            throws E {
        ChangesRequest.Builder request = ChangesRequest.newBuilder()
                .setAfterTs(afterTs)
                .setReadTs(upToTs)
                .setWithOldValues(withOldValues);
        for (byte[] prefix : prefixes.stream().sorted(Arrays::compareUnsigned).toList()) {
            scope.requireRead(prefix);
            request.addRanges(ReadRange.newBuilder()
                    .setStart(ByteString.copyFrom(prefix))
                    .setEnd(ByteString.copyFrom(KeyBytes.after(prefix))));
        }
        Runnable end = client.keep(afterTs);
        try {
            ChangeReader reader = client.changes(request.build());
            if (first != null) {
                reader.continueAt(ByteString.copyFrom(first.key()), first.commitTs());
            }
            for (boolean isWanted = true; isWanted && reader.hasNext(); ) {
                List<KeyVersion> page = BlockingCalls.await(reader.next()).stream()
                        .map(RegionHistory::version)
                        .toList();
                isWanted = pages.accept(
                        page, reader.hasNext() ? new NextVersion(reader.nextKey(), reader.nextTs()) : null);
            }
        } catch (KeySpaceException e) {
            throw explained(e, afterTs);
        } finally {
            end.run();
        }
    }

    private static KeyVersion version(KeyChange change) {
        return new KeyVersion(
                change.getKey().toByteArray(),
                change.getCommitTs(),
                change.getStartTs(),
                change.hasValue() ? change.getValue().toByteArray() : null,
                change.hasOldValue() ? change.getOldValue().toByteArray() : null);
    }

    @Override
    public void hold(byte[] key, long timestamp) {
        scope.requireWrite(key);
        BlockingCalls.await(client.hold(HistoryHold.newBuilder()
                .setKey(ByteString.copyFrom(key))
                .setTimestamp(timestamp)
                .build()));
    }

    void release(byte[] prefix) {
        hold(prefix, 0);
    }
}
