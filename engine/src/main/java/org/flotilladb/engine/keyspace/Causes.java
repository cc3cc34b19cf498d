package org.flotilladb.engine.keyspace;

/** Searches the causes of an error. H2 and user code wrap the errors of the key space. */
public final class Causes {
    /** Causes may form a cycle. */
    private static final int MAX_DEPTH = 20;

    private Causes() {}

    /** Returns the failure or the first of its causes that has a type, or null. */
    public static <T extends Throwable> T find(Throwable failure, Class<T> type) {
        Throwable at = failure;
        for (int depth = 0; at != null && depth < MAX_DEPTH; depth++) {
            if (type.isInstance(at)) {
                return type.cast(at);
            }
            at = at.getCause();
        }
        return null;
    }
}
