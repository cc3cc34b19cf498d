package org.flotilladb.tools.history.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientHistory;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.FoundAnomaly.Order;
import org.flotilladb.tools.history.HistoryChecker;
import org.flotilladb.tools.history.HistoryFormatException;
import org.flotilladb.tools.history.HistoryStep;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Checks {@link org.flotilladb.tools.history.WorkloadKind#MONOTONIC_READS}. Counters begin at 0, and operations increment them by 1. A read must return
 *
 * <ul>
 *   <li>at least the result of every read that ended before it began;
 *   <li>at least the number of increments that were acknowledged when it began;
 *   <li>at most the number of increments that had begun when it ended.
 * </ul>
 */
public final class MonotonicReadsChecker implements HistoryChecker {

    @Override
    public HistoryVerdict check(ClientHistory history) {
        HistoryVerdict verdict = new HistoryVerdict();
        Map<Integer, Counter> counters = new HashMap<>();
        for (Event event : events(history)) {
            ClientOperation operation = event.operation;
            for (HistoryStep step : operation.steps()) {
                Counter counter = counters.computeIfAbsent(step.key(), Counter::new);
                if (step.kind() == HistoryStep.Kind.INCREMENT) {
                    counter.increment(operation, event.end);
                } else if (step.isAnsweredRead() && operation.isOk()) {
                    counter.read(operation, StepReader.value(step, 0), event.end, verdict);
                }
            }
        }
        return verdict;
    }

    private record Event(ClientOperation operation, boolean end, long ns) {}

    /** The beginnings and ends of all operations, in time. At the same time, beginnings come first. */
    private static List<Event> events(ClientHistory history) {
        List<Event> events = new ArrayList<>();
        for (ClientOperation each : history.operations()) {
            if (StepReader.has(each, HistoryStep.Kind.INCREMENT) && StepReader.has(each, HistoryStep.Kind.READ)) {
                throw new HistoryFormatException("operation " + each.id() + " has both reads and increments");
            }
            events.add(new Event(each, false, each.invokedNs()));
            if (each.isOk()) {
                events.add(new Event(each, true, each.completedNs()));
            }
        }
        events.sort(Comparator.comparingLong(Event::ns).thenComparing(Event::end));
        return events;
    }

    private static final class Counter {
        private final int key;
        private int begun;
        private int acknowledged;
        private ClientOperation lastIncrement;
        private int most;
        private ClientOperation reader;
        private final Map<Integer, Floor> floors = new HashMap<>();

        private record Floor(int acknowledged, ClientOperation increment, int most, ClientOperation reader) {}

        Counter(int key) {
            this.key = key;
        }

        void increment(ClientOperation by, boolean end) {
            if (end) {
                acknowledged++;
                lastIncrement = by;
            } else if (by.isPossible()) {
                begun++;
            }
        }

        void read(ClientOperation by, int value, boolean end, HistoryVerdict verdict) {
            if (!end) {
                floors.put(by.id(), new Floor(acknowledged, lastIncrement, most, reader));
                return;
            }
            Floor floor = floors.remove(by.id());
            String what = "#" + by.id() + " reads " + value + " in counter " + key + ", ";
            if (value < floor.most) {
                verdict.add(new FoundAnomaly(
                        AnomalyKind.NON_MONOTONIC_READ,
                        floor.reader.process() == by.process() ? Order.PROCESS : Order.REAL_TIME,
                        what + "where #" + floor.reader.id() + " had read " + floor.most + " before",
                        List.of(floor.reader, by)));
            } else if (value < floor.acknowledged) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.LOST_WRITE,
                        what + "when " + floor.acknowledged + " increments had been acknowledged, the last one of #"
                                + floor.increment.id(),
                        floor.increment,
                        by));
            }
            if (value > begun) {
                verdict.add(FoundAnomaly.of(
                        AnomalyKind.FUTURE_READ, what + "when " + begun + " increments had been begun", by));
            }
            if (value > most) {
                most = value;
                reader = by;
            }
        }
    }
}
