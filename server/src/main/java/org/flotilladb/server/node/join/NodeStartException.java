package org.flotilladb.server.node.join;

/** Reports that a node cannot start. The message is for the user. */
public class NodeStartException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public NodeStartException(String message) {
        super(message);
    }
}
