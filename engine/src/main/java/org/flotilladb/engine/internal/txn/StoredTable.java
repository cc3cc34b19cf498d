package org.flotilladb.engine.internal.txn;

/** What a transaction must know about a table in the key space. */
public interface StoredTable {
    /** Returns the number of the table in the key space. The catalog table has 0. */
    long physicalId();

    /** Returns the common prefix of all keys of the table. */
    byte[] prefix();

    String getName();
}
