package org.flotilladb.proto.netty;

import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.ssl.SslHandler;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.security.cert.X509Certificate;
import java.util.function.Consumer;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.flotilladb.proto.Handshake;
import org.flotilladb.proto.netty.ConnectionAuthenticator.Outcome;
import org.flotilladb.proto.netty.limit.LoginLimit;
import org.flotilladb.proto.tls.TlsCertificates;

/** The login on one accepted connection. Runs on its event loop. */
final class ServerLogin {
    private final ConnectionAuthenticator authenticator;
    private final TlsCertificates certificates;
    private final LoginLimit limit;
    private ConnectionAuthenticator.Dialog dialog;
    /** The handshake that identifies the other side: the first one, or its repetition. */
    private Handshake remote;

    private boolean expectsRepetition;

    private boolean checking;
    /** The address that the limit counts for this connection, until its login or its end; or null. */
    private InetAddress counted;

    /** @param limit shared by all connections of the server */
    ServerLogin(ServerSecurity security, LoginLimit limit) {
        this.authenticator = security.authenticator();
        this.certificates = security.certificates();
        this.limit = limit;
    }

    /** Called when the connection is accepted. Returns false if its address has too many connections without a login. */
    boolean begin(InetAddress address) {
        if (authenticator == null) {
            return true;
        }
        counted = limit.add(address) ? address : null;
        return counted != null;
    }

    /** Called after the login, and at the end of the connection. */
    void end() {
        if (counted != null) {
            limit.remove(counted);
            counted = null;
        }
    }

    boolean isRequired() {
        return authenticator != null;
    }

    boolean hasBegun() {
        return remote != null;
    }

    boolean isEncrypted() {
        return certificates != null;
    }

    Handshake remote() {
        return remote;
    }

    /**
     * Passes the next step to the authenticator.
     *
     * @param answer receives the outcome on the event loop of the connection
     */
    void next(ChannelHandlerContext context, Handshake step, Consumer<Outcome> answer) throws ProtocolException {
        if (checking) {
            throw new ProtocolException("it does not wait for the answer to its login");
        }
        if (remote == null) {
            dialog = authenticator.begin(
                    step,
                    certificates == null ? null : certificateName(context),
                    FrameCodec.endpoints(context.channel()));
        }
        if (remote == null || expectsRepetition) {
            remote = step;
        }
        checking = true;
        dialog.next(
                step.getLogin(),
                outcome -> context.executor().execute(() -> {
                    // After the last outcome, no further step may reach the dialog.
                    checking = outcome.rejectionReason() != null || outcome.rights() != null;
                    expectsRepetition = outcome.sealKey() != null;
                    if (context.channel().isActive()) {
                        answer.accept(outcome);
                    }
                }));
    }

    /** The owner of the verified certificate of the other side; null if it has none. */
    private String certificateName(ChannelHandlerContext context) {
        SslHandler tls = context.pipeline().get(SslHandler.class);
        try {
            return certificates.owner(
                    (X509Certificate) tls.engine().getSession().getPeerCertificates()[0]);
        } catch (SSLPeerUnverifiedException e) {
            // Without a certificate, the other side must log in with a password.
            return null;
        }
    }
}
