package org.flotilladb.server.node.join;

import java.util.List;
import java.util.TreeSet;

/** Validates the {@code --peers} list of a new cluster. */
public final class PeersList {
    private static final int MAX_NODES = 5;

    private PeersList() {}

    /**
     * Checks a list. An empty list is valid.
     *
     * @throws NodeStartException if the list is invalid
     */
    public static void check(List<String> given) {
        if (given.isEmpty()) {
            return;
        }
        TreeSet<String> peers = new TreeSet<>(given);

        if (peers.size() != given.size()) {
            throw new NodeStartException("--peers names a node twice: " + String.join(",", given) + ".");
        }
        if (peers.size() > MAX_NODES) {
            throw new NodeStartException("A cluster starts with at most " + MAX_NODES + " nodes; --peers names "
                    + peers.size() + ": start the other nodes with --join.");
        }
        if (peers.size() % 2 == 0) {
            throw new NodeStartException("--peers names " + peers.size()
                    + " nodes, but an even number survives no more failures than one node less: name 1, 3 or 5.");
        }
    }
}
