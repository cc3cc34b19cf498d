package org.flotilladb.server.cli.shell;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.CliException;

/** The connection of a shell, which {@code \c} replaces. Used by one thread. */
public final class ShellConnection implements AutoCloseable {
    /** The server, the name of the database, and the settings. */
    private static final Pattern NAMED_URL = Pattern.compile("(jdbc:\\w+:(?:mem:|//[^/;?]*/?))([^;?]*)(.*)");

    private static final Pattern DATABASE_SETTING = Pattern.compile("(?i)[;?&]DATABASE=([^;&]+)");
    private static final String NODE_PREFIX = "jdbc:flotilla:node:";
    private static final String LOGIN_REJECTED = "28";

    private final Connector connector;
    private final CompletableFuture<Connection> opening;
    private Connection connection;
    private String url;
    private Properties login;

    /** Opens an existing database, and creates none. */
    @FunctionalInterface
    public interface Connector {
        Connection connect(String url, Properties login) throws SQLException;
    }

    /**
     * @param opening the first connection, which another thread may still be opening
     * @param url its URL with the settings, or the addresses of nodes
     */
    public ShellConnection(CompletableFuture<Connection> opening, String url, Properties login, Connector connector) {
        this.opening = opening;
        this.url = url;
        this.login = login;
        this.connector = connector;
    }

    /** Waits until the database is open. */
    public Connection connection() throws SQLException {
        if (connection == null) {
            try {
                connection = opening.join();
            } catch (CompletionException e) {
                if (e.getCause() instanceof SQLException cause) {
                    throw cause;
                }
                throw e.getCause() instanceof RuntimeException cause ? cause : e;
            }
            url = url.startsWith("jdbc:") ? url : connection.getMetaData().getURL();
        }
        return connection;
    }

    /** Runs one of the actions, on any thread, when the first connection is open or has failed. */
    public void afterOpening(Consumer<Connection> onSuccess, Runnable onFailure) {
        opening.whenComplete((opened, failure) -> {
            if (failure == null) {
                onSuccess.accept(opened);
            } else {
                onFailure.run();
            }
        });
    }

    /** Stops waiting for the first connection, if it is not open yet. Any thread may call it. */
    public void cancelOpening() {
        opening.completeExceptionally(new CliException("cancelled while the database was being opened"));
    }

    /** Whether changes need a commit. */
    public boolean inTransaction() {
        try {
            return connection != null && !connection.getAutoCommit();
        } catch (SQLException e) {
            // A closed connection has no transaction.
            return false;
        }
    }

    /** The name of the database, for the prompt. It comes from the URL, so that the prompt need not wait. */
    public String name() {
        Matcher setting = DATABASE_SETTING.matcher(url);
        if (setting.find()) {
            return setting.group(1);
        }
        Matcher parts = NAMED_URL.matcher(publicUrl());
        String name = parts.matches() ? parts.group(2) : publicUrl().replaceAll("^jdbc:.*[:/\\\\](?=.)|/$", "");
        return name.isEmpty() ? "main" : name;
    }

    /** The URL without its settings and its login, which may contain a password. */
    public String publicUrl() {
        return url.split("[;?]", 2)[0].replaceFirst("(//|:)[^/@:]*[:/][^/@]*@", "$1");
    }

    /**
     * Replaces the connection. If the new one cannot be opened, the old one stays.
     *
     * @param target a URL, the name of another database of the same server, or {@code -} for the same database
     * @param user null for the same user
     * @param password returns the password, or null if there is none
     */
    void connect(String target, String user, Supplier<String> password) throws SQLException {
        Connection old = connection();
        boolean isUrl = target.startsWith("jdbc:");
        String newUrl = isUrl ? target : target.equals("-") ? url : withName(url, publicUrl(), target);
        Properties newLogin = (Properties) login.clone();
        if (user != null) {
            newUrl = isUrl ? newUrl : without(newUrl, "USER|PASSWORD");
            newLogin.setProperty("user", user);
            setPassword(newLogin, password.get());
        } else if (isUrl) {
            // Another server must not learn the password for this one.
            newLogin.remove("password");
            if (!without(newUrl, "USER").equals(newUrl)) {
                newLogin.remove("user");
            }
        }
        Connection opened;
        try {
            opened = connector.connect(newUrl, newLogin);
        } catch (SQLException e) {
            boolean lacksPassword = isUrl && user == null && newLogin.containsKey("user");
            if (!lacksPassword
                    || !String.valueOf(e.getSQLState()).startsWith(LOGIN_REJECTED)
                    || !setPassword(newLogin, password.get())) {
                throw e;
            }
            opened = connector.connect(newUrl, newLogin);
        }
        connection = opened;
        url = newUrl;
        login = newLogin;
        old.close();
    }

    private static boolean setPassword(Properties login, String password) {
        login.remove("password");
        if (password != null) {
            login.setProperty("password", password);
        }
        return password != null;
    }

    /**
     * Returns the URL of another database of the same server or cluster.
     *
     * @param shown the URL for a message
     */
    public static String withName(String url, String shown, String database) {
        if (!database.matches("[^;?&=/:\\s]+")) {
            throw new CliException(
                    "'" + database + "' is neither the name of a database nor a URL that begins with jdbc:");
        }
        if (url.startsWith(NODE_PREFIX)) {
            String rest = without(url, "DATABASE");
            return rest + (rest.contains("?") ? "&" : ";") + "DATABASE=" + database;
        }
        Matcher parts = NAMED_URL.matcher(url);
        if (!parts.matches()) {
            throw new CliException(shown + " has no other databases; name another one by its URL");
        }
        String server = parts.group(1);
        return server + (server.endsWith("/") || server.endsWith(":") ? "" : "/") + database + parts.group(3);
    }

    /** Removes settings of the forms {@code ;KEY=VALUE} and {@code ?KEY=VALUE&}. */
    private static String without(String url, String keys) {
        return url.replaceAll("(?i);(" + keys + ")=[^;]*|(?<=[?&])(" + keys + ")=[^&]*&?", "")
                .replaceFirst("[?&]$", "");
    }

    @Override
    public void close() throws SQLException {
        if (!opening.isCompletedExceptionally()) {
            connection().close();
        }
    }
}
