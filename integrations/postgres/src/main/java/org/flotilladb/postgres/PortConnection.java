package org.flotilladb.postgres;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.flotilladb.postgres.session.ClientSession;
import org.flotilladb.postgres.session.ErrorTranslation;
import org.flotilladb.postgres.session.SessionLogin;
import org.flotilladb.postgres.wire.ClientMessage;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.MessageBody;
import org.flotilladb.postgres.wire.MessageInput;
import org.flotilladb.postgres.wire.MessageOutput;
import org.flotilladb.postgres.wire.PgException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The socket of one client, from TLS and login to its end. {@link #run} has a thread of its own, and the other methods are for any thread. */
final class PortConnection {
    private static final Logger LOG = LoggerFactory.getLogger(PortConnection.class);
    private static final SecureRandom RANDOM = new SecureRandom();

    private static final int MAJOR_VERSION = 3;
    private static final int CANCEL_REQUEST = 80877102;
    private static final int TLS_REQUEST = 80877103;
    private static final int GSS_REQUEST = 80877104;
    private static final int PASSWORD_WANTED = 3;
    private static final long LINGER_NS = 2_000_000_000L;

    final InetAddress address;

    /** What a request to cancel must know: the number of the process and its secret. */
    final long key = RANDOM.nextLong() & Long.MAX_VALUE;

    private final PostgresPort port;
    private final Socket socket;
    private final MemoryAccount memory;
    private Socket stream;
    private MessageInput in;
    private volatile MessageOutput out;
    private volatile @Nullable ClientSession session;

    /** The time at which the port closes the socket, unless a session runs. */
    private volatile long deadlineNs;

    private volatile boolean hasDeadline = true;

    PortConnection(PostgresPort port, Socket socket, MemoryAccount memory) throws IOException {
        this.port = port;
        this.socket = socket;
        this.memory = memory;
        address = socket.getInetAddress();
        deadlineNs = System.nanoTime() + port.limits.login().toNanos();
        socket.setTcpNoDelay(true);
        socket.setKeepAlive(true);
        stream = socket;
        in = new MessageInput(socket.getInputStream(), memory);
        out = new MessageOutput(socket.getOutputStream());
    }

    void run() {
        try (socket) {
            try (memory) {
                StartupRequest request = negotiate();
                if (request != null) {
                    logInAndServe(request);
                }
            } catch (SQLException e) {
                refuse(ErrorTranslation.of(e));
            }
        } catch (IOException e) {
            LOG.debug("Lost the connection of the PostgreSQL client at {}", address, e);
        }
    }

    /** Returns null after a request to cancel. */
    private @Nullable StartupRequest negotiate() throws IOException, PgException {
        // A client asks for each kind of encryption once.
        for (int step = 0; step < 3; step++) {
            ClientMessage message = in.readStartup();
            int code = message.int32();
            if (code == CANCEL_REQUEST) {
                port.cancel(((long) message.int32() << Integer.SIZE) | Integer.toUnsignedLong(message.int32()));
                return null;
            } else if ((code == TLS_REQUEST || code == GSS_REQUEST) && !isEncrypted()) {
                answerEncryption(code == TLS_REQUEST ? port.tlsContext() : null);
            } else if (code >>> Short.SIZE == MAJOR_VERSION) {
                return startup(message, code & 0xffff);
            } else {
                break;
            }
        }
        throw new PgException("08P01", "this port speaks PostgreSQL's protocol 3: use one of its clients");
    }

    private boolean isEncrypted() {
        return stream instanceof SSLSocket;
    }

    private void answerEncryption(@Nullable SSLContext context) throws IOException, PgException {
        // Such bytes could come from a third party, and must not count as encrypted.
        if (in.hasBufferedBytes()) {
            throw new PgException(
                    "08P01", "the client has sent data before the response to its request for encryption");
        }
        socket.getOutputStream().write(context == null ? 'N' : 'S');
        if (context != null) {
            SSLSocket tls = (SSLSocket) context.getSocketFactory().createSocket(socket, null, true);
            tls.setEnabledProtocols(new String[] {"TLSv1.3", "TLSv1.2"});
            tls.startHandshake();
            stream = tls;
            in = new MessageInput(tls.getInputStream(), memory);
            out = new MessageOutput(tls.getOutputStream());
        }
    }

    private StartupRequest startup(ClientMessage message, int minorVersion) throws IOException, PgException {
        if (port.requiresTls() && !isEncrypted()) {
            throw new PgException(
                    "28000",
                    "this port requires TLS: connect with sslmode=verify-full, and the cluster's ca.crt as sslrootcert");
        }
        StartupRequest request = StartupRequest.read(message);
        if (minorVersion > 0 || !request.extensions().isEmpty()) {
            MessageBody known = new MessageBody()
                    .int32(MAJOR_VERSION << Short.SIZE)
                    .int32(request.extensions().size());
            request.extensions().forEach(known::string);
            out.send('v', known);
        }
        return request;
    }

    private void logInAndServe(StartupRequest request) throws IOException, SQLException {
        out.send('R', new MessageBody().int32(PASSWORD_WANTED));
        out.flush();
        ClientMessage password = in.read(MessageInput.MAX_LOGIN_BYTES);
        if (password.type() != 'p') {
            throw new PgException("08P01", "the port has asked for a password: send one");
        }
        // From here on the client waits for the database, which has its own limits.
        hasDeadline = false;
        SessionLogin login = port.logins.logIn(request, password.string(), address);
        try (Connection connection = login.connection()) {
            port.admit(this);
            try (ClientSession opened = new ClientSession(login, in, out, memory, port.catalogLimits)) {
                session = opened;
                out.send('R', new MessageBody().int32(0));
                out.send(
                        'K',
                        new MessageBody().int32((int) (key >>> Integer.SIZE)).int32((int) key));
                opened.serve();
            }
        } finally {
            session = null;
            port.dismiss(this);
        }
    }

    /** Reads for a short while after the error. Closing a socket with unread bytes would discard the error at the client. */
    private void refuse(PgException error) throws IOException {
        deadlineNs = System.nanoTime() + LINGER_NS;
        hasDeadline = true;
        out.error(PgException.fatal(error.getSQLState(), String.valueOf(error.getMessage())));
        stream.shutdownOutput();
        socket.getInputStream().transferTo(OutputStream.nullOutputStream());
    }

    void cancel() {
        ClientSession running = session;
        if (running != null) {
            running.cancel();
        }
    }

    /** Called at intervals, because a socket has no limit for the time of a write, or for that of several reads. */
    void check() {
        ClientSession running = session;
        if ((hasDeadline && System.nanoTime() - deadlineNs > 0)
                || out.stalledNs() > port.limits.write().toNanos()) {
            abort();
        } else if (running != null) {
            running.repeatCancellation();
        }
    }

    /** Makes the thread of the connection end. Unlike the socket of TLS, the plain one closes without waiting for a write. */
    void abort() {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("Cannot close the socket of the PostgreSQL client at {}", address, e);
        }
        cancel();
    }
}
