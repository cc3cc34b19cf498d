package org.flotilladb.sqltests.life;

import static org.flotilladb.sqltests.life.Patience.require;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The model outside the database: the outcomes of the transactions, from the lines that they print. Thread-safe. */
final class Ledger {
    /** The most that the loss of all disks may cost, with a log every 10 s. */
    static final long MAX_LOSS_NS = TimeUnit.SECONDS.toNanos(15);

    /** The lines of different processes arrive with different delays. */
    private static final long LINE_DELAY_NS = TimeUnit.SECONDS.toNanos(1);

    /** Conflicts, lock timeouts, a cluster or a pool that does not answer, and a full disk. */
    static final Set<String> PASSING_STATES =
            Set.of("40001", "HYT00", "08001", "08003", "08006", "08007", "pool", "53100");

    private enum Outcome {
        UNKNOWN,
        STORED,
        ABSENT
    }

    private static final class Order {
        final long beganNs = System.nanoTime();
        final long customer;
        final long total;
        Outcome outcome = Outcome.UNKNOWN;
        long endedNs;

        /** 0 until it is known. */
        long id;

        Order(long customer, long total) {
            this.customer = customer;
            this.total = total;
        }
    }

    /** A row of the view {@code order_totals}. */
    record StoredOrder(long id, long customer, long total) {}

    private final Map<Long, Order> orders = new HashMap<>();
    private final Set<Long> mailed = new HashSet<>();
    private final Map<String, Integer> errors = new TreeMap<>();
    private final List<String> violations = new ArrayList<>();
    private long highestRun;
    private int resets;

    synchronized void heard(String instance, String line) {
        String[] words = line.split(" ", 4);
        switch (words[0]) {
            case "order" ->
                orders.put(Long.valueOf(words[1]), new Order(Long.parseLong(words[2]), Long.parseLong(words[3])));
            case "ordered" -> end(words[1], Outcome.STORED).id = Long.parseLong(words[2]);
            case "refused" -> end(words[1], Outcome.ABSENT);
            case "mail" -> mailed.add(Long.valueOf(words[1]));
            case "reset" -> resets++;
            case "ran" -> highestRun = Math.max(highestRun, Long.parseLong(words[1]));
            case "error" -> {
                errors.merge(words[1], 1, Integer::sum);
                if (!PASSING_STATES.contains(words[1])) {
                    report(instance + ": " + line);
                }
            }
            default -> {}
        }
    }

    private Order end(String token, Outcome outcome) {
        Order order = orders.get(Long.valueOf(token));
        if (order.outcome == Outcome.STORED && outcome == Outcome.ABSENT) {
            report("the order " + token + " was read, and then refused");
        }
        order.outcome = outcome;
        order.endedNs = System.nanoTime();
        return order;
    }

    synchronized void report(String violation) {
        violations.add(violation);
    }

    /** Each later read must have these. */
    synchronized Set<Long> storedTokens() {
        Set<Long> tokens = new HashSet<>(orders.keySet());
        tokens.removeIf(token -> orders.get(token).outcome != Outcome.STORED);
        return tokens;
    }

    synchronized long highestRun() {
        return highestRun;
    }

    /** @param required from before the read */
    synchronized void compare(Map<Long, StoredOrder> found, Set<Long> required) {
        require(violations.isEmpty(), violations.stream().limit(5).toList().toString());
        required.forEach(token -> require(found.containsKey(token), "the acknowledged order " + token + " is missing"));
        found.forEach((token, row) -> {
            Order order = orders.get(token);
            require(
                    order != null && order.outcome != Outcome.ABSENT,
                    "the order " + token + " is stored, but was refused or lost");
            require(
                    row.equals(new StoredOrder(order.id == 0 ? row.id : order.id, order.customer, order.total)),
                    "the order " + token + " is stored as " + row);
            if (order.outcome == Outcome.UNKNOWN) {
                end(token.toString(), Outcome.STORED).id = row.id;
            }
        });
    }

    /** Accepts the state after the loss of all disks, if it is a recent one. Returns the seconds of commits that it lacks. */
    synchronized double acceptRestored(Set<Long> found, long lostNs) {
        long firstLostNs = lostNs;
        long lastKeptNs = Long.MIN_VALUE;
        for (Map.Entry<Long, Order> each : orders.entrySet()) {
            Order order = each.getValue();
            if (order.beganNs > lostNs + LINE_DELAY_NS) {
                continue;
            }
            if (found.contains(each.getKey())) {
                lastKeptNs = Math.max(lastKeptNs, order.beganNs);
            } else {
                firstLostNs = order.outcome == Outcome.STORED ? Math.min(firstLostNs, order.endedNs) : firstLostNs;
                order.outcome = Outcome.ABSENT;
                mailed.remove(each.getKey());
            }
        }
        require(lostNs - firstLostNs <= MAX_LOSS_NS, "the commits of " + (lostNs - firstLostNs) / 1e9 + " s are lost");
        require(lastKeptNs < firstLostNs + LINE_DELAY_NS, "an order is restored that began after a lost one had ended");
        return (lostNs - firstLostNs) / 1e9;
    }

    /** Accepts that orders are gone if they were placed between two moments. */
    synchronized void abandon(Set<Long> gone, long afterNs, long beforeNs) {
        for (long token : gone) {
            Order order = orders.get(token);
            require(order.endedNs > afterNs && order.beganNs < beforeNs, "the order " + token + " is missing");
            order.outcome = Outcome.ABSENT;
            mailed.remove(token);
        }
    }

    /** Called when the database has lost its newest runs. */
    synchronized void forgetRuns() {
        highestRun = 0;
    }

    /** Returns some of the orders whose mail has not been sent. */
    synchronized List<Long> unmailed(Set<Long> tokens) {
        for (long token : mailed) {
            require(
                    orders.containsKey(token) && orders.get(token).outcome != Outcome.ABSENT,
                    "the refused order " + token + " was mailed");
        }
        return tokens.stream().filter(token -> !mailed.contains(token)).limit(5).toList();
    }

    synchronized int resets() {
        return resets;
    }

    @Override
    public synchronized String toString() {
        return storedTokens().size() + " orders, " + highestRun + " runs, errors " + errors;
    }
}
