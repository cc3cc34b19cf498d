package org.flotilladb.tools.history.lists;

import static org.flotilladb.tools.history.lists.DependencyGraph.PROCESS;
import static org.flotilladb.tools.history.lists.DependencyGraph.REAL_TIME;
import static org.flotilladb.tools.history.lists.DependencyGraph.RW;
import static org.flotilladb.tools.history.lists.DependencyGraph.WR;
import static org.flotilladb.tools.history.lists.DependencyGraph.WW;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.flotilladb.tools.history.AnomalyKind;
import org.flotilladb.tools.history.ClientOperation;
import org.flotilladb.tools.history.FoundAnomaly;
import org.flotilladb.tools.history.FoundAnomaly.Order;
import org.flotilladb.tools.history.HistoryVerdict;

/**
 * Searches for cycles of four forms, the most severe first: only ww; only ww and wr; without two rw in a row; all others. A cycle of a form
 * exists if and only if the graph has a strongly connected component for this form. The verdict receives one short cycle of each component,
 * unless a more severe cycle was reported there.
 */
final class CycleSearch {

    private static final List<EdgeFilter> FORMS = List.of(
            new EdgeFilter(WW, false),
            new EdgeFilter(WW | WR, false),
            new EdgeFilter(WW | WR | RW, true),
            new EdgeFilter(WW | WR | RW, false));

    private static final int[] TIMES = {0, PROCESS, PROCESS | REAL_TIME};

    /** The number of components for which a cycle is reported, for each form. Each one costs a search. */
    private static final int MOST_COMPONENTS = 2000;

    private final DependencyGraph graph;
    private final List<ClientOperation> operations;
    private final HistoryVerdict verdict;
    private final BitSet reported;

    CycleSearch(DependencyGraph graph, List<ClientOperation> operations, HistoryVerdict verdict) {
        this.graph = graph;
        this.operations = operations;
        this.verdict = verdict;
        this.reported = new BitSet(operations.size());
    }

    void search() {
        for (EdgeFilter form : FORMS) {
            EdgeFilter widest = new EdgeFilter(form.types() | PROCESS | REAL_TIME, form.withoutTwoRwInARow());
            List<int[]> all = StronglyConnectedComponents.find(graph, widest);
            if (all.isEmpty()) {
                continue; // A filter with fewer edges has no cycle either.
            }
            for (int times : TIMES) {
                EdgeFilter filter = new EdgeFilter(form.types() | times, form.withoutTwoRwInARow());
                report(filter, filter.equals(widest) ? all : StronglyConnectedComponents.find(graph, filter));
            }
        }
    }

    private void report(EdgeFilter filter, List<int[]> components) {
        int looked = 0;
        for (int[] component : components) {
            if (!isReported(component)) {
                if (++looked > MOST_COMPONENTS) {
                    return;
                }
                report(ShortestCycle.in(graph, filter, component));
            }
        }
    }

    private boolean isReported(int[] component) {
        for (int state : component) {
            if (reported.get(state / 2)) {
                return true;
            }
        }
        return false;
    }

    private void report(int[] cycle) {
        int length = cycle.length / 2;
        List<ClientOperation> shown = new ArrayList<>();
        StringBuilder explanation = new StringBuilder();
        for (int i = 0; i < length; i++) {
            int node = cycle[i * 2 + 1];
            ClientOperation from = operations.get(node);
            ClientOperation to = operations.get(graph.target(cycle[i * 2]));
            reported.set(node);
            if (!shown.contains(from)) {
                shown.add(from);
            }
            explanation.append(i == 0 ? "" : "\n").append(explain(cycle[i * 2], from, to));
        }
        verdict.add(new FoundAnomaly(kind(cycle), order(cycle), explanation.toString(), shown));
    }

    private String explain(int edge, ClientOperation from, ClientOperation to) {
        int key = graph.key(edge);
        String before = "#" + from.id() + " is before #" + to.id() + ": ";
        return before
                + switch (graph.type(edge)) {
                    case WW -> "ww, its append to list " + key + " precedes that of #" + to.id();
                    case WR -> "wr, #" + to.id() + " read its append to list " + key;
                    case RW -> "rw, it read list " + key + " without the append of #" + to.id();
                    case PROCESS -> "the same client ran both, in this order";
                    default -> "it ended before #" + to.id() + " began";
                };
    }

    private AnomalyKind kind(int[] cycle) {
        int length = cycle.length / 2;
        int rw = 0;
        boolean inARow = false;
        boolean wr = false;
        for (int i = 0; i < length; i++) {
            int type = graph.type(cycle[i * 2]);
            wr |= type == WR;
            if (type == RW) {
                rw++;
                inARow |= graph.type(cycle[(i + 1) % length * 2]) == RW;
            }
        }
        if (rw == 0) {
            return wr ? AnomalyKind.G1C : AnomalyKind.G0;
        }
        return rw == 1 ? AnomalyKind.G_SINGLE : inARow ? AnomalyKind.G2_ITEM : AnomalyKind.G_NONADJACENT;
    }

    private Order order(int[] cycle) {
        Order order = Order.DATA;
        for (int i = 0; i < cycle.length; i += 2) {
            if (graph.type(cycle[i]) == REAL_TIME) {
                return Order.REAL_TIME;
            }
            if (graph.type(cycle[i]) == PROCESS) {
                order = Order.PROCESS;
            }
        }
        return order;
    }
}
