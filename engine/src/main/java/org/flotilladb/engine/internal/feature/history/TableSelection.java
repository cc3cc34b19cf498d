package org.flotilladb.engine.internal.feature.history;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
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
import org.h2.engine.RightOwner;
import org.h2.engine.Role;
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

    /** The user and the roles that it had in the catalogs so far. Empty for an administrator. */
    private final Set<String> grantees = new HashSet<>();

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
            grantees.addAll(List.of(
                    session.getUser().getName(),
                    session.getDatabase().getPublicRole().getName()));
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
        return KeySpaceTable.all(session).stream().filter(this::isReadableNow);
    }

    /** Throws if no moment so far has had one of the tables. A mistyped name would otherwise look like a table without changes. */
    void checkAllFound() {
        if (!missing.isEmpty()) {
            throw DbException.get(
                    ErrorCode.TABLE_OR_VIEW_NOT_FOUND_1, missing.iterator().next());
        }
    }

    /** Whether a stored row of the catalog may be a part of a {@link WatchedTable}, or of the right to read it. */
    boolean isDefinedBy(byte @Nullable [] catalogRow) {
        CatalogRow row = catalogRow == null ? null : new CatalogRow(catalogRow);
        if (row != null && !grantees.isEmpty() && (row.type() == DbObject.RIGHT || row.type() == DbObject.USER)) {
            Definition definition = new Definition(0, row.type(), row.sql());
            Definition.Name grantee = row.type() == DbObject.RIGHT ? definition.nameAfter("TO") : definition.name();
            return grantee == null || grantees.contains(grantee.name());
        }
        if (row == null || (row.type() != DbObject.TABLE_OR_VIEW && row.type() != DbObject.CONSTRAINT)) {
            return false;
        }
        Definition definition = new Definition(0, row.type(), row.sql());
        Definition.Name table = row.type() == DbObject.CONSTRAINT ? definition.owner() : definition.name();
        return !definition.isView() && table != null && isNamed(table.schema(), table.name());
    }

    /**
     * The tables in a mirror of the present or of the past. The user needs the right to each of them now and in that mirror.
     *
     * @param isSameUser false if an account with the name of the user was dropped since
     */
    List<WatchedTable> in(CatalogMirror mirror, boolean isSameUser) {
        for (UnloadedDefinition unloaded : mirror.catalog().unloaded()) {
            Definition.Name name = unloaded.definition().name();
            if (unloaded.definition().tableParameter() != null && name != null && isNamed(name.schema(), name.name())) {
                throw unloaded.error();
            }
        }
        User then = isSameUser ? mirror.database().findUser(session.getUser().getName()) : null;
        if (then != null && !grantees.isEmpty()) {
            for (RightOwner owner : mirror.database().getAllUsersAndRoles()) {
                // H2 gives each user the roles of PUBLIC.
                if (owner instanceof Role role
                        && (then.isRoleGranted(role)
                                || mirror.database().getPublicRole().isRoleGranted(role))) {
                    grantees.add(role.getName());
                }
            }
        }
        return KeySpaceTable.all(mirror.keeper()).stream()
                .filter(table -> isNamed(table.getSchema().getName(), table.getName()) && isReadableNow(table))
                .filter(table -> grantees.isEmpty() || (then != null && then.hasTableRight(table, Right.SELECT)))
                .map(WatchedTable::of)
                .toList();
    }

    /** Whether the user may read the table that has this name now. */
    private boolean isReadableNow(KeySpaceTable table) {
        User user = session.getUser();
        Schema schema = session.getDatabase().findSchema(table.getSchema().getName());
        Table present = schema == null ? null : schema.findTableOrView(null, table.getName());
        if (user.isAdmin() || !(present instanceof KeySpaceTable same) || !user.hasTableRight(same, Right.SELECT)) {
            return user.isAdmin();
        }
        if (!session.getAutoCommit()) {
            // The mirror of an open transaction may be older than a REVOKE, which each access to a table checks.
            same.transaction(session);
        }
        return true;
    }
}
