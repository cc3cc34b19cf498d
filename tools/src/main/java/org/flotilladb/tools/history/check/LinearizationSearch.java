package org.flotilladb.tools.history.check;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Searches for an order of the operations on one register that explains all results. It is the search of Wing and Gong (1993) in the
 * just-in-time form of Lowe (2017).
 *
 * <p>The search goes through the history in time, and keeps all possible configurations. A configuration is the value of the register and the
 * set of pending operations that have taken effect. When an operation ends, it must have taken effect. So the search applies pending
 * operations to each configuration until this is the case. If no configuration remains, the history is not linearizable.
 *
 * <p>An operation with an unknown outcome stays pending until the end, and may never take effect. If two configurations differ only in these
 * operations, and one has applied a subset of the other, the smaller one is sufficient. It can still reach everything that the other can. A
 * register that exceeds a limit of the search is undecided, never correct.
 */
final class LinearizationSearch {

    private static final int MOST_PENDING = 64;
    private static final int MOST_CONFIGURATIONS = 200_000;

    private final int key;
    private final List<Event> events = new ArrayList<>();
    private final ClientOperation[] pending = new ClientOperation[MOST_PENDING];
    private long unknownSlots;
    private Configurations possible = new Configurations();

    private record Event(ClientOperation operation, boolean end, long ns) {}

    private record Configuration(int value, long applied) {}

    private static final class BoundExceeded extends RuntimeException {
        private static final long serialVersionUID = 1L;

        BoundExceeded(String message) {
            super(message, null, false, false);
        }
    }

    LinearizationSearch(int key, List<ClientOperation> operations) {
        this.key = key;
        for (ClientOperation each : operations) {
            // A failed operation has had no effect. A read with an unknown outcome has neither an effect nor a result.
            if (each.isOk() || each.isPossible() && !isReadOnly(each)) {
                events.add(new Event(each, false, each.invokedNs()));
                if (each.isOk()) {
                    events.add(new Event(each, true, each.completedNs()));
                }
            }
        }
        // At the same time, beginnings come before ends: such operations overlap.
        events.sort(Comparator.comparingLong(Event::ns).thenComparing(Event::end));
        possible.add(new Configuration(0, 0));
    }

    void run(HistoryVerdict verdict) {
        try {
            for (Event event : events) {
                if (!event.end) {
                    begin(event.operation);
                } else if (!end(event.operation)) {
                    verdict.add(failure(event.operation));
                    return;
                }
            }
        } catch (BoundExceeded e) {
            verdict.addUndecided("register " + key + ": " + e.getMessage());
        }
    }

    private void begin(ClientOperation operation) {
        for (int slot = 0; slot < MOST_PENDING; slot++) {
            if (pending[slot] == null) {
                pending[slot] = operation;
                if (!operation.isOk()) {
                    unknownSlots |= 1L << slot;
                }
                return;
            }
        }
        throw new BoundExceeded(
                "more than " + MOST_PENDING + " operations are pending when #" + operation.id() + " begins");
    }

    /**
     * Keeps the configurations in which the operation has taken effect.
     *
     * @return false if there are none; the configurations are then unchanged
     */
    private boolean end(ClientOperation operation) {
        int slot = Arrays.asList(pending).indexOf(operation);
        Configurations after = new Configurations();
        Configurations looked = new Configurations();
        Deque<Configuration> open = new ArrayDeque<>();
        possible.forEach(each -> {
            Configuration settled = settled(each.value, each.applied);
            if (looked.add(settled)) {
                open.add(settled);
            }
        });
        while (!open.isEmpty()) {
            Configuration each = open.poll();
            if (has(each, slot)) {
                after.add(new Configuration(each.value, each.applied & ~(1L << slot)));
            } else {
                expand(each, looked, open);
            }
            if (looked.size() + after.size() > MOST_CONFIGURATIONS) {
                throw new BoundExceeded("more than " + MOST_CONFIGURATIONS + " configurations are possible when #"
                        + operation.id() + " ends");
            }
        }
        if (after.size() == 0) {
            return false;
        }
        possible = after;
        pending[slot] = null;
        return true;
    }

    private void expand(Configuration from, Configurations looked, Deque<Configuration> open) {
        for (int slot = 0; slot < MOST_PENDING; slot++) {
            if (pending[slot] != null && !has(from, slot) && isLegal(pending[slot], from.value)) {
                Configuration next =
                        settled(apply(pending[slot].steps().get(0), from.value), from.applied | 1L << slot);
                if (looked.add(next)) {
                    open.add(next);
                }
            }
        }
    }

    /**
     * Applies all pending reads and mismatched compare-and-sets that agree with this value. They do not change the register. So this
     * configuration can reach everything that one without them can, and the search needs no branches for them.
     */
    private Configuration settled(int value, long applied) {
        long all = applied;
        for (int slot = 0; slot < MOST_PENDING; slot++) {
            if (pending[slot] != null && isReadOnly(pending[slot]) && isLegal(pending[slot], value)) {
                all |= 1L << slot;
            }
        }
        return new Configuration(value, all);
    }

    private static boolean isReadOnly(ClientOperation operation) {
        HistoryStep.Kind kind = operation.steps().get(0).kind();
        return kind == HistoryStep.Kind.READ || kind == HistoryStep.Kind.CAS_MISMATCH;
    }

    private static boolean has(Configuration configuration, int slot) {
        return (configuration.applied >>> slot & 1) == 1;
    }

    private static boolean isLegal(ClientOperation operation, int value) {
        HistoryStep step = operation.steps().get(0);
        return switch (step.kind()) {
            case READ -> StepReader.value(step, 0) == value;
            case WRITE -> true;
            case CAS -> step.values()[0] == value;
            case CAS_MISMATCH -> step.values()[0] != value;
            default -> throw new HistoryFormatException("the step '" + step + "' is not valid for a register");
        };
    }

    private static int apply(HistoryStep step, int value) {
        return switch (step.kind()) {
            case WRITE -> step.values()[0];
            case CAS -> step.values()[1];
            default -> value;
        };
    }

    private FoundAnomaly failure(ClientOperation operation) {
        TreeSet<Integer> values = new TreeSet<>();
        possible.forEach(each -> values.add(each.value));
        List<ClientOperation> shown = new ArrayList<>(List.of(operation));
        for (ClientOperation each : pending) {
            if (each != null && each != operation) {
                shown.add(each);
            }
        }
        return new FoundAnomaly(
                AnomalyKind.NOT_LINEARIZABLE,
                FoundAnomaly.Order.REAL_TIME,
                "register " + key + " could have the values " + values
                        + " before the pending operations took effect, and no" + " order of them explains #"
                        + operation.id(),
                shown);
    }

    /** A set of configurations. If two differ only in unknown operations, and one has applied a subset of the other, it keeps only that one. */
    private final class Configurations {
        private final Map<Configuration, List<Long>> byKnown = new HashMap<>();
        private int size;

        /** @return false if the set has this configuration or a sufficient smaller one */
        boolean add(Configuration configuration) {
            long unknown = configuration.applied & unknownSlots;
            List<Long> same = byKnown.computeIfAbsent(
                    new Configuration(configuration.value, configuration.applied & ~unknownSlots),
                    known -> new ArrayList<>(1));
            for (long each : same) {
                if ((each & ~unknown) == 0) {
                    return false;
                }
            }
            int before = same.size();
            same.removeIf(each -> (unknown & ~each) == 0);
            same.add(unknown);
            size += same.size() - before;
            return true;
        }

        int size() {
            return size;
        }

        void forEach(java.util.function.Consumer<Configuration> action) {
            byKnown.forEach((known, masks) ->
                    masks.forEach(mask -> action.accept(new Configuration(known.value, known.applied | mask))));
        }
    }
}
