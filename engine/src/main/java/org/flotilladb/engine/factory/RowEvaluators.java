package org.flotilladb.engine.factory;

import org.flotilladb.engine.internal.pushdown.ProgramRun;
import org.flotilladb.engine.keyspace.RowEvaluator;

/** Lets a node run the programs that clients send with their scans. Stateless. */
public final class RowEvaluators {
    private RowEvaluators() {}

    /** @throws IllegalArgumentException if the bytes are no valid program */
    public static RowEvaluator of(byte[] program) {
        return ProgramRun.of(program);
    }
}
