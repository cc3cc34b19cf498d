package org.flotilladb.engine.internal;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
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
import org.flotilladb.engine.internal.table.RowIndex;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.Right;
import org.h2.engine.RightOwner;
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
        for (RightOwner owner : database.getAllUsersAndRoles()) {
            database.getAllTablesAndViews().stream()
                    .filter(table -> table.getId() <= 0 || !table.isTemporary())
                    .filter(table -> owner.isTableRightGranted(table, Right.SELECT))
                    .forEach(table -> lines.add(owner.getName() + " may read " + table.getTraceSQL()));
        }
        addStaleReferences(objects, lines);
        return lines;
    }

    /** Follows all fields of the objects, and adds each reference to an object that the database has replaced. */
    private static void addStaleReferences(List<DbObject> objects, Set<String> lines) {
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        seen.addAll(objects);
        for (DbObject root :
                objects.stream().filter(each -> !each.isTemporary()).toList()) {
            Deque<Object> open =
                    new ArrayDeque<>(root instanceof Schema schema ? List.of(schema.getOwner()) : partsOf(root));
            while (!open.isEmpty()) {
                Object part = open.remove();
                if (!seen.add(part) || part instanceof Database || part instanceof SessionLocal) {
                    continue;
                }
                if (!(part instanceof DbObject object) || object.getId() == 0 || part instanceof RowIndex) {
                    open.addAll(partsOf(part));
                } else if (object.getId() > 0 && !object.isTemporary()) {
                    lines.add(root.getId() + ": refers to the former " + object.getName());
                }
            }
        }
    }

    private static List<Object> partsOf(Object object) {
        List<Object> parts = new ArrayList<>();
        switch (object) {
            case Object[] array -> Collections.addAll(parts, array);
            case Collection<?> collection -> parts.addAll(collection);
            case Map<?, ?> map -> Collections.addAll(parts, List.copyOf(map.keySet()), new ArrayList<>(map.values()));
            default -> {
                for (Class<?> type = object.getClass(); type != null; type = type.getSuperclass()) {
                    for (Field field : type.getName().startsWith("org.h2.") ? type.getDeclaredFields() : new Field[0]) {
                        if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
                            parts.add(assertDoesNotThrow(() -> field.get(object)));
                        }
                    }
                }
            }
        }
        parts.removeIf(Objects::isNull);
        return parts;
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
        if (object instanceof Right right) {
            RightOwner grantee = (RightOwner) right.getGrantee();
            Right held = right.getGrantedRole() != null
                    ? grantee.getRightForRole(right.getGrantedRole())
                    : grantee.getRightForObject(right.getGrantedObject());
            return right.getCreateSQL() + (held == right ? "" : ", which the grantee lacks");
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
