package org.flotilladb.testcontainers;

import java.util.Locale;
import org.testcontainers.containers.JdbcDatabaseContainerProvider;
import org.testcontainers.jdbc.ConnectionUrl;

/**
 * Creates the containers of URLs such as {@code jdbc:tc:flotilla:///shop?TC_NODES=3&MODE=PostgreSQL}. The driver of Testcontainers finds
 * this class by {@link java.util.ServiceLoader}.
 */
public final class FlotillaContainerProvider extends JdbcDatabaseContainerProvider {
    @Override
    public boolean supports(String databaseType) {
        return databaseType.equals("flotilla");
    }

    @Override
    public FlotillaContainer newInstance() {
        return new FlotillaContainer();
    }

    @Override
    public FlotillaContainer newInstance(String tag) {
        return new FlotillaContainer(FlotillaImage.configured().withTag(tag));
    }

    @Override
    public FlotillaContainer newInstance(ConnectionUrl url) {
        FlotillaContainer container = url.getImageTag().map(this::newInstance).orElseGet(this::newInstance);
        url.getDatabaseName().ifPresent(container::withDatabaseName);
        // The first connection of the container creates the database, so it needs settings such as MODE already.
        url.getQueryParameters().forEach((key, value) -> {
            switch (key.toUpperCase(Locale.ROOT)) {
                case "USER" -> container.withUsername(value);
                case "PASSWORD" -> container.withPassword(value);
                default -> container.withUrlParam(key, value);
            }
        });
        String nodes = url.getContainerParameters().getOrDefault("TC_NODES", "1");
        if (!nodes.matches("[13]")) {
            throw new IllegalArgumentException("TC_NODES must be 1 or 3, it is '" + nodes + "'.");
        }
        return container.withNodes(Integer.parseInt(nodes)).withReuse(url.isReusable());
    }
}
