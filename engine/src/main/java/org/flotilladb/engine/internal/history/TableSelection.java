package org.flotilladb.engine.internal.history;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.UnloadedDefinition;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.table.KeySpaceTable;
import org.h2.api.ErrorCode;
import org.h2.engine.DbObject;
import org.h2.engine.Right;
import org.h2.engine.SessionLocal;
import org.h2.engine.User;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Table;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.jspecify.annotations.Nullable;

/** The tables whose changes a user has asked for and may see. A name means the table that has it at each moment. Used by one thread. */
final class TableSelection {
    private final SessionLocal session;

    /** Empty for all tables. */
    private final List<String> names = new ArrayList<>();

    private final Set<String> found = new HashSet<>();

    /** @param arguments each is an array of names, or a text with names between commas */
    TableSelection(SessionLocal session, Value[] arguments) throws SQLException {
        this.session = session;
        for (Value argument : arguments) {
            if (argument instanceof ValueArray array) {
                List.of(array.getList()).forEach(name -> names.add(String.valueOf(name.getString())));
            } else if (argument.getString() == null) {
                throw SqlErrorConverter.invalid("The name of a table is NULL. Without names, all tables are read.");
            } else {
                List.of(argument.getString().split(",", -1)).forEach(name -> names.add(name.strip()));
            }
        }
        for (KeySpaceTable table : KeySpaceTable.all(session)) {
            if (!names.isEmpty() && isNamed(table.getSchema().getName(), table.getName())) {
                session.getUser().checkTableRight(table, Right.SELECT);
            }
        }
        if (!session.getUser().isAdmin()) {
            // A table that no longer exists has no rights.
            checkAllFound();
        }
    }

    private boolean isNamed(@Nullable String schema, String table) {
        boolean isNamed = names.isEmpty();
        for (String name : names) {
            if (name.equalsIgnoreCase(schema + "." + table)
                    || (name.equalsIgnoreCase(table)
                            && session.getCurrentSchemaName().equals(schema))) {
                found.add(name);
                isNamed = true;
            }
        }
        return isNamed;
    }

    /** Throws if no moment so far has had one of the tables. A mistyped name would otherwise look like a table without changes. */
    void checkAllFound() {
        for (String name : names) {
            if (!found.contains(name)) {
                throw DbException.get(ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1, name);
            }
        }
    }

    /** Whether a stored row of the catalog may be a part of a {@link WatchedTable}. */
    boolean isDefinedBy(byte @Nullable [] catalogRow) {
        CatalogRow row = catalogRow == null ? null : new CatalogRow(catalogRow);
        if (row == null || (row.type() != DbObject.TABLE_OR_VIEW && row.type() != DbObject.CONSTRAINT)) {
            return false;
        }
        Definition definition = new Definition(0, row.type(), row.sql());
        Definition.Name table = row.type() == DbObject.CONSTRAINT ? definition.owner() : definition.name();
        return !definition.isView() && table != null && isNamed(table.schema(), table.name());
    }

    /** The tables in a mirror of the present or of the past. */
    List<WatchedTable> in(CatalogMirror mirror) {
        for (UnloadedDefinition unloaded : mirror.catalog().unloaded()) {
            Definition.Name name = unloaded.definition().name();
            if (unloaded.definition().tableParameter() != null && name != null && isNamed(name.schema(), name.name())) {
                throw unloaded.error();
            }
        }
        return KeySpaceTable.all(mirror.keeper()).stream()
                .filter(table -> isNamed(table.getSchema().getName(), table.getName()) && isVisible(table))
                .map(WatchedTable::of)
                .toList();
    }

    /** A former table with the name of a present one may have been secret. Its changes need the right of that time, too. */
    private boolean isVisible(KeySpaceTable table) {
        User user = session.getUser();
        if (user.isAdmin()) {
            return true;
        }
        Schema schema = session.getDatabase().findSchema(table.getSchema().getName());
        Table present = schema == null ? null : schema.findTableOrView(null, table.getName());
        if (!(present instanceof KeySpaceTable same) || !user.hasTableRight(same, Right.SELECT)) {
            return false;
        }
        User former = table.getDatabase().findUser(user.getName());
        return same.physicalId() == table.physicalId() || (former != null && former.hasTableRight(table, Right.SELECT));
    }
}
