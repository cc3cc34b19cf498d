package org.flotilladb.region.store.common;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;

/** The commits that a node has its Store reject before a restore, and before its last backup. See docs/internals/backup-format.md. Thread-safe. */
public final class WriteGate {
    private final Map<ByteString, String> reasonsByKey =
            new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());
    private volatile boolean isFrozen;

    /** Fails each transaction that inserts the key. It may still be put. */
    public void forbidInsert(byte[] key, String reason) {
        reasonsByKey.put(ByteString.copyFrom(key), reason);
    }

    public void allowInsert(byte[] key) {
        reasonsByKey.remove(ByteString.copyFrom(key));
    }

    /** The reason of any forbidden insert. */
    public Optional<String> forbiddenInsert() {
        return reasonsByKey.values().stream().findAny();
    }

    /** Called in the loop, so that no command is between the gate and its timestamp when {@link #isFrozen} becomes true. */
    public void freeze() {
        isFrozen = true;
    }

    public boolean isFrozen() {
        return isFrozen;
    }

    /** Returns null if the command may run. */
    public RegionResponse rejection(RegionRequest request) {
        if (isFrozen && (request.hasPrewrite() || request.hasCommit())) {
            // Clients repeat the request, because a new node may still take the Region.
            return RegionErrors.notReady(
                    "all nodes are ending, and accept no writes after their last backup has begun");
        }
        if (!reasonsByKey.isEmpty()) {
            for (Mutation mutation : request.getPrewrite().getMutationsList()) {
                String reason = mutation.getKind() == MutationKind.INSERT ? reasonsByKey.get(mutation.getKey()) : null;
                if (reason != null) {
                    return RegionErrors.changeRefused(reason);
                }
            }
        }
        return null;
    }
}
