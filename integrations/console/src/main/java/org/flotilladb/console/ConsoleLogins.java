package org.flotilladb.console;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.server.node.http.ConsoleProvider;

/** The logins of a console. It limits their number and closes idle ones. Safe for use by many threads. */
final class ConsoleLogins implements AutoCloseable {
    static final int MAX_LOGINS = 16;
    static final long IDLE_LOGIN_NS = TimeUnit.MINUTES.toNanos(30);
    private static final int NO_SUCH_DATABASE = 90146;
    private static final long SWEEP_NS = 30_000_000_000L;

    private final ConsoleProvider.Connector connector;
    private final List<ConsoleLogin> logins = new CopyOnWriteArrayList<>();
    private final Workers sweeper = new Workers("flotilla-console", 1);

    ConsoleLogins(ConsoleProvider.Connector connector) {
        this.connector = connector;
        sweeper.repeat(SWEEP_NS, () -> {
            closeIdle(System.nanoTime());
            return SWEEP_NS;
        });
    }

    /** Pages without user and password share a login. So a new page needs no connection, which a cluster without a majority refuses. */
    ConsoleLogin logIn(String database, String user, String password) throws SQLException {
        boolean isShared = user.isEmpty() && password.isEmpty();
        for (ConsoleLogin login : logins) {
            if (isShared && login.isShared && login.database.equals(database)) {
                return login;
            }
        }
        ConsoleLogin login = new ConsoleLogin(database, isShared, name -> () -> connect(name, user, password));
        logins.add(login);
        if (sweeper.isClosed()) {
            remove(login);
        } else if (logins.size() > MAX_LOGINS) {
            long nowNs = System.nanoTime();
            logins.stream()
                    .max(Comparator.comparingLong(each -> nowNs - each.usedNs))
                    .ifPresent(this::remove);
        }
        return login;
    }

    private Connection connect(String database, String user, String password) throws SQLException {
        // The name becomes part of a URL, in which a setting such as INIT could follow it.
        if (!database.matches("[\\p{L}\\p{N}_.-]{0,256}")) {
            throw new RefusedRequest(
                    400, "The name of the database may contain only letters, digits, '_', '.' and '-'.");
        }
        Properties properties = new Properties();
        if (!user.isEmpty() || !password.isEmpty()) {
            properties.setProperty("user", user);
            properties.setProperty("password", password);
        }
        try {
            return connector.connect(database, properties);
        } catch (SQLException e) {
            throw e.getErrorCode() != NO_SUCH_DATABASE
                    ? e
                    : new SQLException(
                            "There is no such database. Name another one, or create it with a first connection, for example of ./flotilla shell.",
                            e.getSQLState(),
                            e.getErrorCode(),
                            e);
        }
    }

    ConsoleLogin find(String key) {
        byte[] sent = key.getBytes(StandardCharsets.UTF_8);
        for (ConsoleLogin login : logins) {
            if (MessageDigest.isEqual(login.key.getBytes(StandardCharsets.UTF_8), sent)) {
                login.usedNs = System.nanoTime();
                return login;
            }
        }
        throw new RefusedRequest(401, "The login has ended: log in again.");
    }

    /** Other pages may still use a shared login. */
    void logOut(ConsoleLogin login) {
        if (!login.isShared) {
            remove(login);
        }
    }

    void closeIdle(long nowNs) {
        for (ConsoleLogin login : logins) {
            boolean hasEditors = login.closeIdleEditors(nowNs);
            if (!hasEditors && nowNs - login.usedNs > IDLE_LOGIN_NS) {
                logOut(login);
            }
        }
    }

    private void remove(ConsoleLogin login) {
        if (logins.remove(login)) {
            login.close();
        }
    }

    @Override
    public void close() {
        sweeper.finish();
        logins.forEach(this::remove);
    }
}
