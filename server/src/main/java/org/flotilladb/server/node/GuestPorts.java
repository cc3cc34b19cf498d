package org.flotilladb.server.node;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.flotilladb.base.threads.Parts;
import org.flotilladb.driver.DirectoryGuests;
import org.flotilladb.driver.keyspace.DirectoryHost;
import org.flotilladb.proto.AccessRights;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.Login;
import org.flotilladb.proto.MessageHandler;
import org.flotilladb.proto.login.Endpoints;
import org.flotilladb.proto.login.ScramServer;
import org.flotilladb.proto.login.ScramVerifier;
import org.flotilladb.proto.netty.ConnectionAuthenticator;
import org.flotilladb.proto.netty.HandshakePolicy;
import org.flotilladb.proto.netty.NettyServer;
import org.flotilladb.proto.netty.NettyThreads;
import org.flotilladb.proto.netty.ServerSecurity;
import org.flotilladb.region.runtime.system.ThreadScheduler;
import org.flotilladb.region.storage.rocksdb.DataDirectory;
import org.flotilladb.region.store.Store;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the Stores of a directory with AUTO_SERVER to the other processes of its user. Each Store has a port on the loopback address. A guest
 * proves with SCRAM that it has read the secret in the directory, and is then a client with all rights, like this process. One thread opens and
 * closes it.
 */
final class GuestPorts implements ConnectionAuthenticator, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(GuestPorts.class);
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Path path;
    private final DirectoryGuests guests;
    private final String secret = randomText();
    private final Parts parts = new Parts();
    private final NettyThreads threads;
    private final ThreadScheduler scans;
    private final InquiryRelay inquiries;
    private final Map<String, Store> stores = new ConcurrentHashMap<>();

    /** Null before the first guest, because it takes long to compute. Used by the one network thread. */
    private ScramVerifier verifier;

    /** @param owner closes the threads after these ports */
    GuestPorts(Path path, DirectoryGuests guests, NodeParts owner) {
        threads = owner.network("flotilla-guests", 1);
        scans = owner.scheduler("flotilla-scans", 2);
        inquiries = new InquiryRelay(owner.scheduler("flotilla-inquiries", 1));
        this.path = path;
        this.guests = guests;
    }

    /** A failure is only logged: a directory on a full disk must open, so that rows can be read and deleted. */
    void open(List<String> addresses) {
        SortedMap<String, Integer> ports = new TreeMap<>();
        try {
            for (String address : addresses) {
                NettyServer server = parts.keep(NettyServer.bind(
                        threads,
                        new InetSocketAddress(DirectoryHost.LOOPBACK, 0),
                        new HandshakePolicy() {},
                        new ServerSecurity(null, this),
                        new Requests(address, null)));
                ports.put(address, server.address().getPort());
            }
            new DirectoryHost(path.toString(), secret, ports).write(path.resolve(DataDirectory.HOST));
        } catch (IOException e) {
            LOG.warn("AUTO_SERVER has no effect, so other processes cannot use {}: {}", path, e.toString());
        }
    }

    /** Returns the handler for this process, whose client also asks the guests for their sessions. */
    MessageHandler serve(String address, Store store) {
        stores.put(address, store);
        return new Requests(address, null);
    }

    private static String randomText() {
        byte[] bytes = new byte[ScramVerifier.SALT_BYTES];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes);
    }

    @Override
    public Dialog begin(Handshake remote, String certificateName, Endpoints endpoints) {
        AtomicReference<ScramServer> exchange = new AtomicReference<>();
        return (step, answer) -> answer.accept(
                guests.areWelcome() ? next(exchange, step) : Outcome.unavailable("the database is not open"));
    }

    private Outcome next(AtomicReference<ScramServer> exchange, Login step) {
        if (verifier == null) {
            verifier = ScramVerifier.of(secret, HexFormat.of().parseHex(randomText()));
        }
        Outcome rejected = Outcome.rejected("this port serves only the processes that can read its secret");
        if (exchange.get() == null) {
            exchange.set(ScramServer.begin(verifier, step.getScram(), randomText()));
            return exchange.get() == null
                    ? rejected
                    : Outcome.next(Login.newBuilder()
                            .setScram(exchange.get().firstMessage())
                            .build());
        }
        String signature = exchange.get().finish(step.getScram());
        return signature == null
                ? rejected
                : Outcome.accepted(
                        Login.newBuilder().setScram(signature).setComplete(true).build(), AccessRights.ALL);
    }

    @Override
    public void close() {
        parts.close();
        try {
            Files.deleteIfExists(path.resolve(DataDirectory.HOST));
        } catch (IOException e) {
            // The file of a killed host stays, too.
        }
    }

    private final class Requests implements MessageHandler {
        private final String address;

        /** Null unless the requests are those of a guest. */
        private final Runnable leave;

        Requests(String address, Runnable leave) {
            this.address = address;
            this.leave = leave;
        }

        @Override
        public MessageHandler forConnection(AccessRights rights) {
            return new Requests(address, guests.enter());
        }

        @Override
        public void onClose() {
            inquiries.closed(this);
            leave.run();
        }

        @Override
        public void onMessage(Envelope message) {
            stores.get(address).onMessage(message);
        }

        @Override
        public void onRequest(Envelope request, Responder responder) {
            onRequest(request, () -> false, responder);
        }

        @Override
        public void onRequest(Envelope request, BooleanSupplier isConnected, Responder responder) {
            Store store = stores.get(address);
            if (leave != null && !guests.areWelcome()) {
                // The log of the backups is about to get its last file, which would lack a later commit.
                responder.respond(Envelope.newBuilder()
                        .setLoginEnded("the database closes")
                        .build());
            } else if (request.getStatusRequest().getOnlyPresence()) {
                responder.respond(request);
            } else if (store == null) {
                // The connection closes, and the guest tries the other Stores.
                throw new IllegalStateException("the Store " + address + " could not be opened");
            } else if (request.hasStatusRequest()) {
                responder.respond(Envelope.newBuilder()
                        .setStatusResponse(ProcessStatus.of(store))
                        .build());
            } else if (request.getPlacementRequest().hasInquiry()) {
                inquiries.receive(request.getPlacementRequest().getInquiry(), this, responder);
            } else if (leave != null && NodeServices.isLongRead(request.getRegionRequest())) {
                scans.execute(() -> store.onRequest(request, responder));
            } else {
                store.onRequest(request, isConnected, responder);
            }
        }
    }
}
