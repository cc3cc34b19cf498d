package org.flotilladb.region.store.common;

import com.google.protobuf.ByteString;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BooleanSupplier;
import org.flotilladb.proto.Mutation;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.proto.RegionRequest;
import org.flotilladb.proto.RegionResponse;

/** The commits that a node has its Store reject before a restore, and before its last backup. See docs/internals/backup-format.md. Thread-safe. */
public final class WriteGate {
    private final Map<ByteString, String> reasonsByKey =
            new ConcurrentSkipListMap<>(ByteString.unsignedLexicographicalComparator());
    private volatile boolean isFrozen;
    private volatile BooleanSupplier thaws = () -> false;

    /** Null unless all inserts with a prefix are forbidden. */
    private volatile Map.Entry<ByteString, String> reasonOfPrefix;

    /** Fails each transaction that inserts the key. It may still be put. */
    public void forbidInsert(byte[] key, String reason) {
        reasonsByKey.put(ByteString.copyFrom(key), reason);
    }

    public void allowInsert(byte[] key) {
        reasonsByKey.remove(ByteString.copyFrom(key));
    }

    /** Like {@link #forbidInsert}, for all keys with one prefix. */
    public void forbidInserts(byte[] prefix, String reason) {
        reasonOfPrefix = Map.entry(ByteString.copyFrom(prefix), reason);
    }

    /** Ends {@link #forbidInserts}. Single keys stay forbidden. */
    public void allowInserts() {
        reasonOfPrefix = null;
    }

    /** The reason of any forbidden insert. */
    public Optional<String> forbiddenInsert() {
        Optional<String> ofPrefix = Optional.ofNullable(reasonOfPrefix).map(Map.Entry::getValue);
        return reasonsByKey.values().stream().findAny().or(() -> ofPrefix);
    }

    /** Called in the loop, so that no command is between the gate and its timestamp when {@link #isFrozen} becomes true. */
    public void freeze() {
        isFrozen = true;
    }

    /** Ends a freeze as soon as the condition holds. The gate asks it, so no timer can get lost. */
    public void thawWhen(BooleanSupplier condition) {
        thaws = condition;
    }

    public boolean isFrozen() {
        if (isFrozen && thaws.getAsBoolean()) {
            isFrozen = false;
        }
        return isFrozen;
    }

    /** Returns null if the command may run. */
    public RegionResponse rejection(RegionRequest request) {
        if (isFrozen() && (request.hasPrewrite() || request.hasCommit())) {
            // Clients repeat the request, because a new node may still take the Region.
            return RegionErrors.notReady(
                    "all nodes are shutting down, and accept no writes after their last backup has begun");
        }
        Map.Entry<ByteString, String> prefix = reasonOfPrefix;
        if (prefix != null || !reasonsByKey.isEmpty()) {
            for (Mutation mutation : request.getPrewrite().getMutationsList()) {
                String reason = mutation.getKind() == MutationKind.INSERT ? reason(mutation.getKey(), prefix) : null;
                if (reason != null) {
                    return RegionErrors.changeRefused(reason);
                }
            }
        }
        return null;
    }

    private String reason(ByteString key, Map.Entry<ByteString, String> prefix) {
        return reasonsByKey.getOrDefault(
                key, prefix != null && key.startsWith(prefix.getKey()) ? prefix.getValue() : null);
    }
}
