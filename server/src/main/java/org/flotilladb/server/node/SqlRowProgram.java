package org.flotilladb.server.node;

import org.flotilladb.engine.factory.RowEvaluators;
import org.flotilladb.engine.keyspace.RowEvaluator;
import org.flotilladb.region.runtime.RowProgram;

/** Connects a Store with the programs of the SQL engine. Neither module depends on the other. */
record SqlRowProgram(RowEvaluator evaluator) implements RowProgram {
    static {
        // As in a client: H2's cache of values costs more time than it saves. H2 reads the property when its classes
        // are loaded.
        System.getProperties().putIfAbsent("h2.objectCache", "false");
    }

    static RowProgram load(byte[] program) {
        return new SqlRowProgram(RowEvaluators.of(program));
    }

    @Override
    public boolean add(byte[] key, byte[] value) {
        return evaluator.add(key, value);
    }

    @Override
    public byte[] nextKey() {
        return evaluator.nextKey();
    }

    @Override
    public int pageRows() {
        return evaluator.pageRows();
    }

    @Override
    public boolean needsOnlyCount() {
        return evaluator.needsOnlyCount();
    }

    @Override
    public void addCount(int rows) {
        evaluator.addCount(rows);
    }

    @Override
    public byte[] result() {
        return evaluator.result();
    }
}
