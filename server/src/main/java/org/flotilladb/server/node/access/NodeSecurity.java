package org.flotilladb.server.node.access;

import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.proto.login.AccountSecret;
import org.flotilladb.proto.login.LoopbackCredentials;
import org.flotilladb.proto.netty.ClientSecurity;
import org.flotilladb.proto.netty.ServerSecurity;
import org.flotilladb.proto.tls.CertificateException;
import org.flotilladb.proto.tls.CertificateFiles;
import org.flotilladb.proto.tls.TlsCertificates;
import org.flotilladb.server.node.join.NodeStartException;

/**
 * How a node protects its connections. With certificates it encrypts them and requires a login. Without, it listens on loopback addresses only,
 * and requires the secret of its account or a password, unless the operator has declared the network to be closed. Safe for use by many threads.
 */
public final class NodeSecurity {
    private final TlsCertificates certificates;
    private final boolean insecure;
    private final String initialPassword;
    private final RelayedLogins relayedLogins;
    private final AccountSecret secret;

    /** Whether the cluster may still have nodes that know no login on loopback. */
    private final BooleanSupplier isUpgrading;

    private NodeSecurity(
            TlsCertificates certificates,
            boolean insecure,
            String initialPassword,
            RelayedLogins relayedLogins,
            AccountSecret secret,
            BooleanSupplier isUpgrading) {
        this.secret = secret;
        this.isUpgrading = isUpgrading;
        this.relayedLogins = relayedLogins;
        this.certificates = certificates;
        this.insecure = insecure;
        this.initialPassword = initialPassword;
    }

    /**
     * @param directory the directory with {@code ca.crt}, {@code node.crt} and {@code node.key}; null for no encryption
     * @param insecure whether other machines may reach a node without encryption and login
     * @param initialPassword the password of the initial administrator of a new cluster, or null
     * @throws NodeStartException if the certificates cannot be used
     */
    public static NodeSecurity of(Path directory, boolean insecure, String initialPassword) {
        if (directory != null && insecure) {
            throw new NodeStartException("--certs and --insecure exclude each other: use only one of them.");
        }
        if (insecure && initialPassword != null) {
            throw new NodeStartException("--insecure turns the login off, so the initial password ("
                    + DatabaseUsers.PASSWORD_VARIABLE + ") would protect nothing: use only one of them.");
        }
        try {
            return new NodeSecurity(
                    directory == null ? null : new TlsCertificates(CertificateFiles.ofNode(directory)),
                    insecure,
                    initialPassword,
                    new RelayedLogins(),
                    AccountSecret.of(""),
                    () -> false);
        } catch (CertificateException e) {
            throw new NodeStartException(e.getMessage());
        }
    }

    /** @param file see {@link AccountSecret#of} */
    public NodeSecurity withSecretFile(String file) {
        return new NodeSecurity(
                certificates, insecure, initialPassword, relayedLogins, AccountSecret.of(file), isUpgrading);
    }

    /**
     * Returns the protection for one start of a node.
     *
     * @param clusterNames the names by which the nodes find each other, each as {@code host} or {@code host:port}. A certificate for one of
     *     them counts as that of a node, at any address
     * @param upgrades whether the cluster may still have nodes that know no login on loopback; must not block
     * @throws NodeStartException if the secret cannot be used
     */
    public NodeSecurity forStart(List<String> clusterNames, BooleanSupplier upgrades) {
        try {
            if (usesSecret()) {
                secret.readOrCreate();
            }
        } catch (AccountSecret.UnusableException e) {
            throw new NodeStartException("The node cannot protect its port, because " + e.getMessage() + ".");
        }
        TlsCertificates named = certificates == null || clusterNames.isEmpty()
                ? certificates
                : new TlsCertificates(certificates.files(), clusterNames);
        return new NodeSecurity(named, insecure, initialPassword, relayedLogins, secret, upgrades);
    }

    /** Empty for that of the account. */
    public String secretFile() {
        return secret.namedFile();
    }

    /** Whether the node has the login of loopback addresses. */
    public boolean usesSecret() {
        return certificates == null && !insecure;
    }

    /** Checks whether the node may listen on an address. */
    public void check(String listen, InetAddress address, String advertise) {
        if (address.isAnyLocalAddress() && listen.equals(advertise)) {
            throw new NodeStartException("--listen " + listen
                    + " means all addresses of this machine: add --advertise HOST:PORT with the name or address at which"
                    + " the other nodes and the clients reach it.");
        }
        if (!address.isLoopbackAddress() && certificates == null && !insecure) {
            String host = advertise.substring(0, advertise.lastIndexOf(':'));
            throw new NodeStartException("--listen " + listen
                    + " can be reached from other machines, so the node needs certificates: create them with './flotilla certs"
                    + " certs " + host + " OTHER_HOSTS', and start the node with '--certs certs/" + host
                    + "'. In a closed test network, --insecure starts it without encryption and login.");
        }
    }

    /** Whether users of other machines may reach a node that listens on this address. Its databases are then protected. */
    public boolean isExposed(InetAddress address) {
        return isEncrypted() || (insecure && !address.isLoopbackAddress());
    }

    public boolean isEncrypted() {
        return certificates != null;
    }

    /** How the node connects to other nodes. Its certificate or its secret identifies it. */
    public ClientSecurity client() {
        return certificates == null
                ? ClientSecurity.withoutTls(
                        LoopbackCredentials.ofNode(secret, insecure ? () -> true : isUpgrading), Map.of())
                : new ClientSecurity(certificates, null);
    }

    /**
     * How the node accepts connections.
     *
     * @param users null while the node has no Store, and cannot check the login of a user
     * @param mayCreate completes when clients on loopback may create the database main
     */
    public ServerSecurity server(ClientAuthenticator users, CompletableFuture<?> mayCreate) {
        if (certificates != null) {
            return new ServerSecurity(certificates, users == null ? new NodesOnlyAuthenticator() : users);
        }
        return insecure
                ? ServerSecurity.NONE
                : new ServerSecurity(null, new LoopbackAuthenticator(secret, isUpgrading, users, mayCreate));
    }

    /** Null without certificates. */
    public TlsCertificates certificates() {
        return certificates;
    }

    public RelayedLogins relayedLogins() {
        return relayedLogins;
    }

    /** The password of the initial administrator; null if none was given. */
    public String initialPassword() {
        return initialPassword;
    }

    /** Returns what the operator must know about the protection of the node; empty if there is nothing. */
    public String warning(Instant now) {
        if (insecure) {
            return "This node uses neither encryption nor a login (--insecure): every program that reaches it can read and"
                    + " change all data.";
        }
        if (usesSecret() && isUpgrading.getAsBoolean()) {
            return "Until all nodes run this release, other accounts of this machine need no login.";
        }
        String expiry = certificates == null ? null : certificates.warning(now);
        return expiry == null ? "" : expiry;
    }

    /** Empty without certificates. */
    public Optional<Instant> expiresAt() {
        return Optional.ofNullable(certificates).map(TlsCertificates::expiresAt);
    }
}
