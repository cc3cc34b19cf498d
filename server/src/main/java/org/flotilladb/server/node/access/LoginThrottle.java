package org.flotilladb.server.node.access;

import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import org.flotilladb.region.runtime.Clock;

/**
 * Delays the answers to logins after failures: for the user at an address, and for the address as a whole. Other addresses are not delayed.
 * Otherwise an attacker could lock out a user. Safe for use by many threads.
 */
public final class LoginThrottle {
    private static final int MAX_ENTRIES = 10_000;
    private static final int FREE_FAILURES = 3;
    private static final long FIRST_DELAY_MS = 250;
    /** Shorter than the time that a client waits for its handshake. */
    private static final long MAX_DELAY_MS = 4000;

    private static final long FORGET_NS = 600_000_000_000L;

    private final Clock clock;
    /** The oldest failure first. Guarded by this. */
    private final Map<Object, Failures> failures = new LinkedHashMap<>();

    private record Failures(int count, long lastNs) {}

    private record UserAt(InetAddress address, String user) {}

    public LoginThrottle(Clock clock) {
        this.clock = clock;
    }

    /** How long to wait before a login is answered. */
    public synchronized long delayMs(InetAddress address, String user) {
        return Math.max(delayMs(address), delayMs(new UserAt(address, user)));
    }

    private long delayMs(Object key) {
        Failures known = failures.get(key);
        if (known == null || clock.nanoTime() - known.lastNs > FORGET_NS || known.count < FREE_FAILURES) {
            return 0;
        }
        int doublings = Math.min(known.count - FREE_FAILURES, 10);
        return Math.min(MAX_DELAY_MS, FIRST_DELAY_MS << doublings);
    }

    public synchronized void failed(InetAddress address, String user) {
        add(address);
        add(new UserAt(address, user));
    }

    private void add(Object key) {
        Failures known = failures.remove(key);
        failures.put(key, new Failures(known == null ? 1 : known.count + 1, clock.nanoTime()));
        if (failures.size() > MAX_ENTRIES) {
            failures.remove(failures.keySet().iterator().next());
        }
    }

    /** Other users at the address may still be delayed. */
    public synchronized void succeeded(InetAddress address, String user) {
        failures.remove(new UserAt(address, user));
    }

    synchronized int size() {
        return failures.size();
    }
}
