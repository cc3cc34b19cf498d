package org.flotilladb.driver.health;

/**
 * Asks the nodes of a database directly, so it needs no majority and no free connection. {@code Connection.unwrap} returns it. It works while
 * this process has a connection with the same URL, and then reports that the connections are closed. Thread-safe.
 */
public interface HealthCheck {
    /** The longest time that a check takes. */
    long TIMEOUT_MS = 800;

    String CLOSED = "The connections to the database are closed.";

    ClusterHealth check();
}
