package org.flotilladb.engine.internal.table;

import org.flotilladb.engine.internal.codec.RowLayout;
import org.flotilladb.engine.internal.txn.StoredTable;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.h2.engine.SessionLocal;
import org.h2.result.Row;
import org.h2.value.TypeInfo;

/** The keys and values of a table's rows, for the classes that read or lock rows without its indexes. Safe for many threads. */
public interface TableRows extends StoredTable {
    byte[] rowKey(long number);

    TypeInfo[] types();

    RowLayout layout();

    Row decode(SessionLocal session, long number, byte[] value);

    /** Returns the session's transaction, ready for reads of this table. */
    StatementTransaction transaction(SessionLocal session);
}
