package org.flotilladb.console;

import org.flotilladb.server.node.http.ConsoleProvider;

/** The entry of a node into this module. */
public final class ConsoleService implements ConsoleProvider {
    @Override
    public Pages open(String host, boolean isEncrypted, Connector connector) {
        return new ConsoleHandler(new RequestGuard(host, isEncrypted), new ConsoleLogins(connector), true);
    }
}
