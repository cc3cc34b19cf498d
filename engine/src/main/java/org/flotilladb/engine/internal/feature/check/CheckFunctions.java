package org.flotilladb.engine.internal.feature.check;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.definition.MissingClass;
import org.flotilladb.engine.internal.feature.check.CheckReport.Finding;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.MirrorCatalog;
import org.flotilladb.engine.internal.session.SqlFunctions;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.SessionLocal;
import org.h2.tools.SimpleResultSet;

/**
 * The SQL function that checks the stored rows and indexes of a database for consistency, at one timestamp. Only for
 * administrators.
 */
public final class CheckFunctions {
    private static final String SUMMARY = "SUMMARY";

    private CheckFunctions() {}

    /** {@code SELECT * FROM FLOTILLA_CHECK()}: returns all findings in the database, and a summary. */
    public static ResultSet check(Connection connection) throws SQLException {
        return check(connection, true, null);
    }

    /** {@code SELECT * FROM FLOTILLA_CHECK('TABLE')}: the same for one table. */
    public static ResultSet check(Connection connection, String tableName) throws SQLException {
        return check(connection, false, tableName);
    }

    private static ResultSet check(Connection connection, boolean all, String tableName) throws SQLException {
        SimpleResultSet result = SqlFunctions.newResult(connection);
        result.addColumn("FINDING", Types.VARCHAR, 20, 0);
        result.addColumn("DAMAGE", Types.BOOLEAN, 1, 0);
        result.addColumn("TABLE_NAME", Types.VARCHAR, 1000, 0);
        result.addColumn("INDEX_NAME", Types.VARCHAR, 1000, 0);
        result.addColumn("PRIMARY_KEY", Types.VARCHAR, 10_000, 0);
        result.addColumn("MESSAGE", Types.VARCHAR, 100_000, 0);
        result.addColumn("HEX_KEY", Types.VARCHAR, 100_000, 0);
        if (SqlFunctions.wantsColumnsOnly(connection)) {
            return result;
        }
        return SqlFunctions.asAdmin(connection, session -> {
            CheckReport report = run(session, all ? null : SqlFunctions.table(connection, tableName));
            for (Finding each : report.findings()) {
                result.addRow(
                        each.kind().name(),
                        each.kind().damage,
                        each.table(),
                        each.index(),
                        each.primaryKey(),
                        each.message(),
                        each.hexKey());
            }
            result.addRow(SUMMARY, null, null, null, null, report.summary(), null);
            return result;
        });
    }

    /** @param only the table to check. Null: all tables, and the keys between them */
    private static CheckReport run(SessionLocal session, KeySpaceTable only) {
        CatalogMirror mirror = CatalogMirror.of(session);
        CheckReport report = new CheckReport();
        for (MirrorCatalog.Problem problem : mirror.catalog().problems()) {
            if (only == null || only.qualifiedName().equals(problem.table())) {
                report.add(
                        new Finding(CheckReport.Kind.DEFINITION, problem.table(), null, null, null, problem.message()));
            }
        }
        for (MissingClass missing : mirror.catalog().missingClasses()) {
            String table = Objects.toString(missing.definition().owner(), null);
            if (only == null || only.qualifiedName().equals(table)) {
                report.add(new Finding(CheckReport.Kind.CLASS_MISSING, table, null, null, null, missing.message()));
            }
        }
        OrphanedKeyCheck leftOvers = new OrphanedKeyCheck(session, report);
        byte[] range = only == null
                ? CatalogKeys.tables(mirror.databaseId())
                : CatalogKeys.tablePrefix(mirror.databaseId(), only.physicalId());
        leftOvers.findLocks(mirror.keySpace().clusterAdmin(), range, KeyBytes.after(range));
        List<KeySpaceTable> tables = new ArrayList<>(only == null ? KeySpaceTable.all(session) : List.of(only));
        tables.sort(Comparator.comparing(KeySpaceTable::qualifiedName));
        KeyTransaction reader = mirror.transactions().reader();
        try {
            long epochBefore = mirror.keySpace().catalogEpoch(false);
            reader.start();
            if (!mirror.catalogVersion().isCurrent(reader, epochBefore)) {
                throw new KeySpaceException(FailureKind.STALE_SCHEMA, "the catalog has changed before the check began");
            }
            for (KeySpaceTable table : tables) {
                new TableCheck(new CheckedTable(session, reader, report, table), report).run();
            }
            if (only == null) {
                leftOvers.findKeys(reader, tables);
            }
            return report;
        } finally {
            reader.rollback();
        }
    }
}
