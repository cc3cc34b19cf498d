package org.flotilladb.engine.internal.onejar;

/** H2's interface under its original name. */
public interface SimpleRowSource extends org.h2.tools.SimpleRowSource {}
