package org.flotilladb.proto;

import com.google.protobuf.ByteString;
import java.util.List;

/** Which transactions may use an async commit. Clients choose the protocol by these limits, and Stores enforce them. */
public final class AsyncCommitLimits {
    /** Recovery sends one request for each key. */
    public static final int MAX_KEYS = 64;
    /** The lock of the primary contains the other keys. */
    public static final int MAX_KEY_BYTES = 4096;

    private AsyncCommitLimits() {}

    /** Whether a transaction with these mutations is within the limits. */
    public static boolean allow(List<Mutation> mutations) {
        if (mutations.size() > MAX_KEYS) {
            return false;
        }
        long keyBytes = 0;
        for (Mutation mutation : mutations) {
            boolean isAllowed = switch (mutation.getKind()) {
                case PUT, INSERT, DELETE, LOCK, SHARED_LOCK -> true;
                case DROP_RANGE, RUN, UNRECOGNIZED -> false;
            };
            if (!isAllowed) {
                return false;
            }
            keyBytes += mutation.getKey().size();
        }
        return keyBytes <= MAX_KEY_BYTES;
    }

    /** Whether a prewrite can be a part of an async commit. Its sender may know a newer cluster version than the Store. */
    public static boolean allow(PrewriteRequest request) {
        long keyBytes = 0;
        for (ByteString key : request.getSecondariesList()) {
            keyBytes += key.size();
        }
        return !request.getOnePhase()
                && request.getSecondariesCount() < MAX_KEYS
                && keyBytes <= MAX_KEY_BYTES
                && allow(request.getMutationsList());
    }
}
