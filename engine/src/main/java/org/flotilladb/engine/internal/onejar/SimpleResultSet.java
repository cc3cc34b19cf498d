package org.flotilladb.engine.internal.onejar;

/** H2's class under its original name. */
public class SimpleResultSet extends org.h2.tools.SimpleResultSet {
    public SimpleResultSet() {}

    public SimpleResultSet(SimpleRowSource source) {
        super(source);
    }
}
