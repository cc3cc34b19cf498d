package org.flotilladb.server.cli;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Properties;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.postgres.PortDatabases;
import org.flotilladb.proto.tls.TlsCertificates;
import org.flotilladb.server.node.NodeOptions;

/** The databases behind {@code server --postgres}. The port connects to its node like any client. Safe for use by many threads. */
final class ServerDatabases implements PortDatabases {
    /** Null until the node has started. */
    private volatile NodeOptions node;

    void nodeStarted(NodeOptions options) {
        node = options;
    }

    @Override
    public Connection connect(String database, String user, String password) throws SQLException {
        NodeOptions options = node;
        if (options == null) {
            throw new SQLException("The node has not started yet.", "08001");
        }
        Properties login = new Properties();
        login.putAll(Map.of("user", user, "password", password, "IFEXISTS", "TRUE", "SQL_AT", "NODE"));
        TlsCertificates certificates = options.security().certificates();
        if (certificates != null) {
            // Not the node's certificate, which would log in as an administrator.
            login.setProperty("CA", certificates.files().authority().toString());
        }
        String url = "jdbc:flotilla://" + options.advertise() + "/" + database;
        return options.security().relayedLogins().relay(database, user, () -> DatabaseAccess.connect(url, login));
    }

    @Override
    public boolean runAtNodes() {
        return true;
    }
}
