package org.flotilladb.engine.internal.feature.history;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    /** That of the names which have none. */
    private final String defaultSchema;

    /** Empty for all tables. */
    private final List<String> names = new ArrayList<>();

    /** The names that must belong to a table at some moment, and that no moment has had yet. */
    private final Set<String> missing = new LinkedHashSet<>();

    /**
     * @param schema null for the current one
     * @param arguments each is a text with names between commas, or an array of them. The tables of an array may have been dropped, which
     *     must not stop a listener of other tables
     */
    TableSelection(SessionLocal session, @Nullable String schema, Value[] arguments) throws SQLException {
        this.session = session;
        this.defaultSchema = schema == null ? session.getCurrentSchemaName() : schema;
        for (Value argument : arguments) {
            if (argument instanceof ValueArray array) {
                List.of(array.getList()).forEach(name -> names.addAll(split(String.valueOf(name.getString()), ',')));
            } else if (argument.getString() == null) {
                throw SqlErrorConverter.invalid("The name of a table is NULL. Without names, all tables are read.");
            } else {
                List<String> listed = split(argument.getString(), ',');
                names.addAll(listed);
                missing.addAll(listed);
            }
        }
        if (!session.getUser().isAdmin()) {
            // A table that no longer exists has no rights, so the user would not hear of its end.
            missing.addAll(names);
        }
        for (KeySpaceTable table : KeySpaceTable.all(session)) {
            if (!names.isEmpty() && isNamed(table.getSchema().getName(), table.getName())) {
                session.getUser().checkTableRight(table, Right.SELECT);
            }
        }
        if (!session.getUser().isAdmin()) {
            checkAllFound();
        }
    }

    /** Divides a text at a character outside of double quotes. */
    private static List<String> split(String text, char separator) {
        List<String> parts = new ArrayList<>();
        boolean isQuoted = false;
        int start = 0;
        for (int i = 0; i < text.length(); i++) {
            isQuoted ^= text.charAt(i) == '"';
            if (!isQuoted && text.charAt(i) == separator) {
                parts.add(text.substring(start, i).strip());
                start = i + 1;
            }
        }
        parts.add(text.substring(start).strip());
        return parts;
    }

    private static boolean matches(String written, @Nullable String actual) {
        return written.startsWith("\"")
                ? actual != null && written.equals(quoted(actual))
                : written.equalsIgnoreCase(actual);
    }

    private boolean isNamed(@Nullable String schema, String table) {
        boolean isNamed = names.isEmpty();
        for (String name : names) {
            List<String> parts = split(name, '.');
            boolean isInSchema = parts.size() == 1
                    ? defaultSchema.equals(schema)
                    : parts.size() == 2 && matches(parts.get(0), schema);
            if (isInSchema && matches(parts.get(parts.size() - 1), table)) {
                missing.remove(name);
                isNamed = true;
            }
        }
        return isNamed;
    }

    /** The same text for each order of the names, and for each case of those without quotes. */
    String asWritten() {
        return joined(names.stream().map(TableSelection::folded));
    }

    /** Like {@link #asWritten}, and the same in each session: only a table of the main schema lacks its schema. */
    String withSchemas() {
        String main = written(session.getDatabase().getMainSchema().getName());
        return joined(names.stream().map(name -> {
            List<String> parts =
                    split(name, '.').stream().map(TableSelection::folded).toList();
            String schema = parts.size() == 1 ? written(defaultSchema) : parts.get(0);
            String table = parts.get(parts.size() - 1);
            return parts.size() > 2 ? name : schema.equals(main) ? table : schema + "." + table;
        }));
    }

    private static String folded(String name) {
        return name.contains("\"") ? name : name.toLowerCase(Locale.ROOT);
    }

    private String written(String identifier) {
        boolean isPlain = identifier.chars().allMatch(Character::isJavaIdentifierPart)
                && identifier.equals(session.getDatabase().sysIdentifier(identifier.toUpperCase(Locale.ROOT)));
        return isPlain ? folded(identifier) : quoted(identifier);
    }

    private static String quoted(String identifier) {
        return '"' + identifier.replace("\"", "\"\"") + '"';
    }

    private static String joined(Stream<String> names) {
        return names.distinct().sorted().collect(Collectors.joining(", "));
    }

    /** Whether a GRANT or REVOKE changes the selection, instead of causing an error. */
    boolean dependsOnRights() {
        return names.isEmpty() && !session.getUser().isAdmin();
    }

    /** The present tables that the user may read. */
    Stream<KeySpaceTable> readable() {
        return KeySpaceTable.all(session).stream().filter(this::isVisible);
    }

    /** Throws if no moment so far has had one of the tables. A mistyped name would otherwise look like a table without changes. */
    void checkAllFound() {
        if (!missing.isEmpty()) {
            throw DbException.get(
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1, missing.iterator().next());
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
