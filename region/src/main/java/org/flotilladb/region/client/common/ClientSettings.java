package org.flotilladb.region.client.common;

import java.util.List;

/**
 * The addresses and timeouts of a client.
 *
 * @param addresses the configured nodes, {@code host:port}
 * @param operationTimeoutMs the timeout of a read, or of all attempts of one commit
 * @param requestTimeoutMs the time after which a request without a response is repeated
 * @param lockTtlMs how long the locks of a transaction remain after its client has failed
 * @param asyncCommit false keeps two phases for all commits over several Regions
 */
public record ClientSettings(
        List<String> addresses, long operationTimeoutMs, long requestTimeoutMs, long lockTtlMs, boolean asyncCommit) {
    private static final long OPERATION_TIMEOUT_MS = 20_000;
    private static final long REQUEST_TIMEOUT_MS = 3000;

    /** Below the default LOCK_TIMEOUT, so that a statement outlasts the locks of a dead client. */
    private static final long LOCK_TTL_MS = 1500;

    /** The locks of a large transaction last so many times longer, because its heartbeats are expensive and wait behind its writes. */
    public static final int LARGE_TTL_FACTOR = 4;

    public ClientSettings(List<String> addresses, long operationTimeoutMs, long requestTimeoutMs, long lockTtlMs) {
        this(addresses, operationTimeoutMs, requestTimeoutMs, lockTtlMs, true);
    }

    public long lockTtlMs(boolean isLarge) {
        return isLarge ? lockTtlMs * LARGE_TTL_FACTOR : lockTtlMs;
    }

    public ClientSettings withAsyncCommit(boolean enabled) {
        return new ClientSettings(addresses, operationTimeoutMs, requestTimeoutMs, lockTtlMs, enabled);
    }

    /** Settings with the default timeouts. */
    public static ClientSettings of(List<String> addresses) {
        return new ClientSettings(List.copyOf(addresses), OPERATION_TIMEOUT_MS, REQUEST_TIMEOUT_MS, LOCK_TTL_MS);
    }
}
