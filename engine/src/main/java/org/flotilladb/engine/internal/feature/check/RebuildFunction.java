package org.flotilladb.engine.internal.feature.check;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.IndexRebuild;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.flotilladb.engine.internal.table.EntryIndex;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;

/** The SQL function that repairs indexes, and rebuilds them for the Java version of this process. Only for administrators. */
public final class RebuildFunction {
    private RebuildFunction() {}

    /**
     * {@code CALL FLOTILLA_REBUILD_INDEXES()}: writes all indexes on texts again, in the order that texts have in this
     * process. Processes with another order cannot use them afterwards. Repairs the other indexes if they differ from
     * their rows. The change is not a part of the transaction.
     *
     * @return how many indexes and entries were written, and which unique indexes have equal values
     */
    public static String rebuild(Connection connection) throws SQLException {
        return SqlFunctions.asAdmin(connection, session -> {
            CatalogMirror mirror = CatalogMirror.of(session);
            if (mirror.state(session).hasWrites()) {
                throw new SQLException(
                        "FLOTILLA_REBUILD_INDEXES cannot run in a transaction that has written rows: commit it first.",
                        "25001",
                        0);
            }
            return IndexRebuild.run(mirror, session, mirror.transactions().read(reader -> damaged(session, reader)));
        });
    }

    /** Compares without a lock, so that the tables with correct indexes stay writable. */
    private static List<EntryIndex> damaged(SessionLocal session, KeyTransaction reader) {
        List<EntryIndex> damaged = new ArrayList<>();
        CheckReport report = new CheckReport();
        for (KeySpaceTable table : KeySpaceTable.all(session)) {
            CheckedTable checked = new CheckedTable(session, reader, report, table);
            List<EntryIndex> indexes = table.entryIndexes();
            indexes.removeIf(EntryIndex::ordersTexts);
            if (!indexes.isEmpty()) {
                damaged.addAll(new TableCheck(checked, report).differing(indexes));
            }
        }
        return damaged;
    }
}
