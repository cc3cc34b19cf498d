package org.flotilladb.engine.internal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.h2.H2Sessions;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.schema.Schema;
import org.h2.schema.Sequence;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.util.HasSQL;

/** The invariant of catalog mirrors: the objects that a session uses are those that a new process would load. */
public final class MirrorObjects {
    private MirrorObjects() {}

    /** The session must not be in a transaction that began before the last change of the catalog. */
    public static void assertFresh(SqlFixture fixture, SqlSession... sessions) throws SQLException {
        FlotillaDatabase owner = CatalogMirror.of(h2(sessions[0])).owner();
        SqlDatabase other = SqlDatabases.open(fixture.cluster.process(), owner.name(), owner.settings());
        try (SqlSession fresh = other.connect(SqlFixture.USER, "secret".toCharArray(), SqlFixture.map())) {
            Set<String> loaded = describe(h2(fresh).getDatabase());
            for (SqlSession session : sessions) {
                Set<String> used = describe(h2(session).getDatabase());
                assertEquals(
                        without(loaded, used), without(used, loaded), "objects of a new mirror, and of the one in use");
            }
        } finally {
            other.close();
        }
    }

    /** Returns the session of H2 on which the next statement runs. */
    private static SessionLocal h2(SqlSession session) throws SQLException {
        return session.execute(null, H2Sessions::of);
    }

    private static List<String> without(Set<String> lines, Set<String> others) {
        return lines.stream().filter(line -> !others.contains(line)).toList();
    }

    private static Set<String> describe(Database database) {
        List<DbObject> objects = new ArrayList<>(database.getAllUsersAndRoles());
        objects.addAll(database.getAllRights());
        objects.addAll(database.getAllComments());
        for (Schema schema : database.getAllSchemasNoMeta()) {
            objects.add(schema);
            objects.addAll(schema.getAll(null));
        }
        Set<String> lines = new TreeSet<>();
        for (DbObject object : objects) {
            if (object.getId() > 0 && !object.isTemporary()) {
                lines.add(object.getId() + ": " + definition(object));
            }
        }
        return lines;
    }

    private static String definition(DbObject object) {
        if (object instanceof Sequence sequence) {
            // Each process has its own position.
            return List.of(
                            sequence.getName(),
                            sequence.getIncrement(),
                            sequence.getMinValue(),
                            sequence.getMaxValue(),
                            sequence.getCycle())
                    .toString();
        }
        if (!(object instanceof KeySpaceTable table)) {
            return object instanceof Table view
                    ? view.getCreateSQL() + List.of(view.getColumns())
                    : object.getCreateSQL();
        }
        // The table also has lists of its parts, by which its rows are written.
        StringBuilder text =
                new StringBuilder(table.getTraceSQL() + table.layout().parameters(table.physicalId()));
        for (Column column : table.getColumns()) {
            text.append(column.getTable().equals(table) ? ", " : ", of another table ");
            text.append(column.getName()).append(' ');
            column.getType().getSQL(text, HasSQL.DEFAULT_SQL_FLAGS);
            text.append(Stream.of(
                            column.getDomain() == null
                                    ? null
                                    : column.getDomain().getName(),
                            column.isNullable(),
                            column.getVisible(),
                            column.isIdentity(),
                            column.isDefaultOnNull(),
                            column.getDefaultSQL(),
                            column.getOnUpdateSQL(),
                            column.getComment())
                    .toList());
        }
        return text.append(" by ")
                .append(table.getMainIndexColumn())
                .append(names(table.entryIndexes()))
                .append(names(table.getConstraints()))
                .append(names(table.getTriggers()))
                .toString();
    }

    private static List<String> names(Iterable<? extends DbObject> objects) {
        return objects == null
                ? List.of()
                : StreamSupport.stream(objects.spliterator(), false)
                        .map(each -> String.valueOf(each.getName()))
                        .sorted()
                        .toList();
    }
}
