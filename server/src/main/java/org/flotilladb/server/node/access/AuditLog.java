package org.flotilladb.server.node.access;

import java.net.InetAddress;
import org.flotilladb.proto.AuditRequest;
import org.flotilladb.proto.AuditResponse;
import org.flotilladb.proto.Envelope;
import org.flotilladb.proto.PlacementResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The audit log of a node: logins, and the DDL statements and grants that it runs or that clients report. Safe for use by many threads. */
public final class AuditLog {
    static final Logger LOG = LoggerFactory.getLogger("org.flotilladb.audit");
    /** The longest name in H2. */
    private static final int MAX_NAME_CHARS = 256;

    private static final int MAX_STATEMENT_CHARS = 4096;

    private AuditLog() {}

    /**
     * Logs the report of a client, and returns the response.
     *
     * @param rights of its connection, whose user replaces that of the report; null for a node
     */
    public static Envelope report(AuditRequest event, UserRights rights) {
        write(
                rights == null
                        ? event
                        : event.toBuilder().setUser(rights.identity().user()).build());
        return Envelope.newBuilder()
                .setPlacementResponse(PlacementResponse.newBuilder().setAudit(AuditResponse.getDefaultInstance()))
                .build();
    }

    public static void write(AuditRequest event) {
        LOG.info(
                "Statement: user {}, database {}, {}: {}",
                name(event.getUser()),
                name(event.getDatabase()),
                event.getSqlState().isEmpty() ? "done" : "failed with " + name(event.getSqlState()),
                line(event.getStatement(), MAX_STATEMENT_CHARS));
    }

    /** @param proof for example "password" */
    public static void loginAccepted(String user, String database, InetAddress address, String proof) {
        LOG.info("Login: user {}, database {}, from {}, by {}", name(user), name(database), address, proof);
    }

    public static void loginRejected(String user, String database, InetAddress address, String reason) {
        LOG.warn(
                "Login rejected: user {}, database {}, from {}: {}",
                name(user),
                name(database),
                address,
                line(reason, MAX_STATEMENT_CHARS));
    }

    static String name(String given) {
        return line(given, MAX_NAME_CHARS);
    }

    /** Limits a text from a client, and removes characters that could forge lines of the log. */
    private static String line(String given, int maxChars) {
        return given.substring(0, Math.min(given.length(), maxChars)).replaceAll("\\p{Cntrl}", "?");
    }
}
