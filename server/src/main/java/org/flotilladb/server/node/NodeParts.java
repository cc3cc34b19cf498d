package org.flotilladb.server.node;

import java.util.ArrayList;
import java.util.List;

/** What a node has opened so far. One thread at a time uses it. */
final class NodeParts implements AutoCloseable {
    private final List<AutoCloseable> opened = new ArrayList<>();

    <T extends AutoCloseable> T keep(T part) {
        opened.add(part);
        return part;
    }

    @Override
    public void close() {
        closeAll(opened);
    }

    /** Closes all parts in reverse order and empties the list. */
    static void closeAll(List<AutoCloseable> parts) {
        IllegalStateException failure = null;
        while (!parts.isEmpty()) {
            try {
                parts.remove(parts.size() - 1).close();
            } catch (Exception e) {
                if (failure == null) {
                    failure = new IllegalStateException("a part of the node cannot be closed: " + e.getMessage(), e);
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        if (failure != null) {
            throw failure;
        }
    }
}
