package org.flotilladb.postgres;

import java.net.InetAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.flotilladb.postgres.session.ErrorTranslation;
import org.flotilladb.postgres.session.SessionLogin;
import org.flotilladb.postgres.wire.PgException;
import org.flotilladb.region.runtime.system.SystemClock;
import org.flotilladb.server.node.access.AuditLog;
import org.flotilladb.server.node.access.LoginThrottle;
import org.h2.api.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the database check passwords. A node sees only the port's address, so the port delays and logs logins by that of its client.
 * Safe for use by many threads.
 */
final class PortLogins {
    private static final Logger LOG = LoggerFactory.getLogger(PortLogins.class);
    private static final String WRONG = "wrong user name or password";

    private final PortDatabases databases;
    private final LoginThrottle throttle = new LoginThrottle(new SystemClock());

    PortLogins(PortDatabases databases) {
        this.databases = databases;
    }

    /** The caller closes the connection of the login. */
    SessionLogin logIn(StartupRequest request, String password, InetAddress client) throws PgException {
        String user = request.user().toUpperCase(Locale.ROOT);
        pause(throttle.delayMs(client, user));
        try {
            SessionLogin login = open(request, password);
            throttle.succeeded(client, user);
            AuditLog.loginAccepted(user, request.database(), client, "password at the PostgreSQL port");
            return login;
        } catch (SQLException e) {
            PgException refusal = refusal(e, request);
            if (refusal.getSQLState().startsWith("28") || refusal.getSQLState().equals("3D000")) {
                throttle.failed(client, user);
            }
            AuditLog.loginRejected(
                    user,
                    request.database(),
                    client,
                    refusal.getSQLState().equals("28P01") ? WRONG : refusal.getMessage());
            throw refusal;
        }
    }

    private SessionLogin open(StartupRequest request, String password) throws SQLException {
        // The driver trims a password, and takes an empty one for a login by certificate.
        if (password.trim().isBlank()) {
            throw new PgException(
                    "28P01", "the port accepts no empty password: give the user one with ALTER USER ... SET PASSWORD");
        }
        Connection connection = databases.connect(request.database(), request.user(), password);
        try {
            SessionLogin login =
                    new SessionLogin(connection, request.database(), request.settings(), databases.runAtNodes());
            login.checkRights();
            return login;
        } catch (SQLException | RuntimeException e) {
            connection.close();
            throw e;
        }
    }

    /** The client has proved nothing yet, so it learns no paths and addresses. */
    private static PgException refusal(SQLException e, StartupRequest request) {
        if (e instanceof PgException own) {
            return own;
        }
        if ("28000".equals(e.getSQLState())) {
            return new PgException(
                    "28P01",
                    "password authentication failed for user " + PgException.quote(request.user()) + ": " + WRONG);
        }
        if ("3D000".equals(e.getSQLState()) || e.getErrorCode() == ErrorCode.DATABASE_NOT_FOUND_WITH_IF_EXISTS_1) {
            return new PgException(
                    "3D000",
                    "database " + PgException.quote(request.database())
                            + " does not exist at this port. In a new cluster, the first connection of flotilla shell creates main");
        }
        if ("42501".equals(e.getSQLState()) || "53300".equals(e.getSQLState())) {
            return ErrorTranslation.of(e);
        }
        LOG.warn("Cannot open a connection for a PostgreSQL client: {}", e.getMessage());
        return new PgException(
                "57P03", "the database is not available: try again, or read the reason in the log of the port");
    }

    private static void pause(long delayMs) throws PgException {
        try {
            TimeUnit.MILLISECONDS.sleep(delayMs);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new PgException("57P01", "the port shuts down");
        }
    }
}
