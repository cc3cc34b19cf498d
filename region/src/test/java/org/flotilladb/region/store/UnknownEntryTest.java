package org.flotilladb.region.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.flotilladb.proto.Entry;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.region.client.Transaction;
import org.flotilladb.region.client.TransactionClient;
import org.flotilladb.region.client.common.ClientEnvironment;
import org.flotilladb.region.client.common.ClientSettings;
import org.flotilladb.region.group.GroupSettings;
import org.flotilladb.region.runtime.StorageException;
import org.flotilladb.region.runtime.system.LocalTransport;
import org.flotilladb.region.runtime.system.SeededRandom;
import org.flotilladb.region.simulated.EventHash;
import org.flotilladb.region.simulated.SimNode;
import org.flotilladb.region.simulated.SimTime;
import org.flotilladb.region.storage.memory.MemoryKvStore;
import org.flotilladb.region.storage.memory.MemoryLogStore;
import org.flotilladb.region.store.common.StoreSettings;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Three Stores in virtual time. One of them receives the log entries of one group with a field of a newer release. */
class UnknownEntryTest {
    private static final UnknownFieldSet NEWER = UnknownFieldSet.newBuilder()
            .addField(900, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    private static final List<String> ADDRESSES = List.of("node1:7411", "node2:7411", "node3:7411");

    private final SimTime time = new SimTime(new SeededRandom(1), new EventHash());
    private final LocalTransport transport = new LocalTransport(null);
    private final List<Store> stores = new ArrayList<>();
    /** The group whose entries are changed on their way to {@link #changedStore}; -1 for none. */
    private long changedGroup = -1;

    private int changedStore;

    @ParameterizedTest
    @CsvSource({
        "0, the Placement Driver's group has the field PlacementEntry.900",
        "1, Region 1 has the field RegionEntry.900"
    })
    void storeStopsAtALogEntryWithAnUnknownField(long groupId, String message) {
        for (int number = 1; number <= ADDRESSES.size(); number++) {
            start(number);
        }
        SimNode node = new SimNode(time, 0, 1, 0);
        TransactionClient client = new TransactionClient(
                ClientSettings.of(ADDRESSES), new ClientEnvironment(node, node, new SeededRandom(99), transport, null));
        write(client, 1);
        changedStore = follower(groupId);
        changedGroup = groupId;
        write(client, 2);
        await(client.placement().raiseCatalogEpoch());
        run(5000);
        RuntimeException failure = stores.get(changedStore).failure();
        assertTrue(failure instanceof StorageException, () -> "" + failure);
        assertEquals(StorageException.Kind.REFUSED, ((StorageException) failure).kind());
        assertTrue(failure.getMessage().contains(message), failure.getMessage());
        assertTrue(failure.getMessage().contains("upgrade this node"), failure.getMessage());
        write(client, 3);
        for (int i = 0; i < stores.size(); i++) {
            if (i != changedStore) {
                assertNull(stores.get(i).failure());
            }
        }
    }

    private void start(int number) {
        SimNode node = new SimNode(time, 0, 1, 0);
        Store store = new Store(
                StoreSettings.of(number, ADDRESSES, GroupSettings.DEFAULT, false),
                node,
                node,
                new SeededRandom(number),
                transport,
                new MemoryLogStore(),
                new MemoryKvStore(),
                known -> {},
                failure -> {});
        stores.add(store);
        transport.register(ADDRESSES.get(number - 1), new MessageHandler() {
            @Override
            public void onMessage(Envelope message) {
                store.onMessage(number - 1 == changedStore ? changed(message) : message);
            }

            @Override
            public void onRequest(Envelope request, Responder responder) {
                store.onRequest(request, responder);
            }
        });
        store.start();
    }

    private Envelope changed(Envelope message) {
        Envelope.Builder changed = message.toBuilder();
        for (GroupMessage.Builder group : changed.getRaftBuilder().getMessagesBuilderList()) {
            if (group.getGroupId() == changedGroup && group.hasMessage()) {
                for (Entry.Builder entry : group.getMessageBuilder().getEntriesBuilderList()) {
                    // Two concatenated messages are parsed as their union.
                    entry.setData(entry.getData().concat(NEWER.toByteString()));
                }
            }
        }
        return message.hasRaft() ? changed.build() : message;
    }

    private void run(long ms) {
        long untilNs = time.nowNs() + ms * 1_000_000L;
        while (time.nextNs() <= untilNs) {
            time.step();
        }
        time.advanceTo(untilNs);
    }

    private void write(TransactionClient client, int value) {
        Transaction write = client.begin(false);
        write.put(new byte[] {'k'}, new byte[] {(byte) value});
        await(write.commit());
    }

    private void await(CompletableFuture<?> answer) {
        for (int i = 0; i < 1200 && !answer.isDone(); i++) {
            run(50);
        }
        assertTrue(answer.isDone(), "no response in 60 s of virtual time");
        answer.join();
    }

    private int follower(long groupId) {
        for (int i = 0; i < stores.size(); i++) {
            if (stores.get(i).peers().stream().anyMatch(peer -> peer.groupId() == groupId && !peer.leads())) {
                return i;
            }
        }
        throw new AssertionError("group " + groupId + " has no follower");
    }
}
