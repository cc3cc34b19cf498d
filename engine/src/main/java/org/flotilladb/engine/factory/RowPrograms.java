package org.flotilladb.engine.factory;

import org.flotilladb.base.RowProgram;
import org.flotilladb.engine.internal.pushdown.ProgramRun;

/** Lets a node run the programs that clients send with their scans. Stateless. */
public final class RowPrograms {
    static {
        // As in a client: H2's cache of values costs more time than it saves. H2 reads the property when its classes
        // are loaded.
        System.getProperties().putIfAbsent("h2.objectCache", "false");
    }

    private RowPrograms() {}

    /** @throws IllegalArgumentException if the bytes are no valid program */
    public static RowProgram of(byte[] program) {
        return ProgramRun.of(program);
    }
}
