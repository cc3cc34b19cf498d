package org.flotilladb.region.client;

import static org.flotilladb.region.client.VirtualStore.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.region.client.common.ClientException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transaction whose locks have used up their memory checks its further keys from its first read. */
class BeyondLocksTest {
    private static final byte[] KEY = bytes("a");

    private final VirtualStore store = new VirtualStore();
    private final TransactionClient client = store.followerClient();

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onlyAChangeAfterTheFirstReadIsAConflict(boolean isAfter) {
        write();
        Transaction large = client.begin(true);
        // It starts here, and has read nothing yet.
        store.done(large.deferTimestamp(true));
        write();
        store.done(large.readTs());
        if (isAfter) {
            write();
        }
        large.beginStatement();
        store.done(large.readTs());
        large.stopLocking();
        large.put(KEY, KEY);

        if (isAfter) {
            assertFails(FailureKind.CONFLICT, large.commit());
        } else {
            store.done(large.commit());
        }
    }

    private void write() {
        Transaction other = client.begin(true);
        store.done(other.readTs());
        other.put(KEY, KEY);
        store.done(other.commit());
    }

    private void assertFails(FailureKind kind, CompletableFuture<?> call) {
        CompletionException failure = assertThrows(CompletionException.class, () -> store.done(call));
        assertEquals(kind, ClientException.of(failure).kind());
    }
}
