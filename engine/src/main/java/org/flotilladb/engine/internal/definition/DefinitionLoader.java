package org.flotilladb.engine.internal.definition;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.flotilladb.engine.internal.h2.DefinitionModes;
import org.flotilladb.engine.internal.h2.InvalidViews;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.h2.api.ErrorCode;
import org.h2.command.Prepared;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.jdbc.JdbcException;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.TableView;
import org.jspecify.annotations.Nullable;

/**
 * Creates the objects of definitions in a database of H2. H2's own loader has a fixed order, and omits what fails. This one
 * repeats the failed definitions until no further one loads, and then tries the other modes. A mode only lends its functions to a
 * definition, see {@link DefinitionModes}. Used by one thread.
 */
public final class DefinitionLoader {
    /** The order in which most catalogs load in one round. */
    private static final List<Integer> TYPE_ORDER = List.of(
            DbObject.SETTING,
            DbObject.USER,
            DbObject.ROLE,
            DbObject.SCHEMA,
            DbObject.FUNCTION_ALIAS,
            DbObject.AGGREGATE,
            DbObject.SEQUENCE,
            DbObject.CONSTANT,
            DbObject.DOMAIN,
            DbObject.TABLE_OR_VIEW,
            DbObject.SYNONYM,
            DbObject.INDEX,
            DbObject.CONSTRAINT,
            DbObject.TRIGGER,
            DbObject.RIGHT,
            DbObject.COMMENT);

    private static final Comparator<Definition> ORDER = Comparator.<Definition>comparingInt(
                    definition -> TYPE_ORDER.indexOf(definition.type()))
            .thenComparing(definition -> !definition.isKey())
            .thenComparingInt(Definition::id);

    /** Loads a text. */
    public interface Attempt {
        /** Returns null after a success. */
        @Nullable
        DbException errorOf(String sql);
    }

    /** Tries other texts for a stored one that H2 rejects. */
    public interface Rewriter {
        /** Returns whether another text has loaded in place of one that has failed with this error. */
        boolean loadRewritten(Database database, String stored, DbException error, Attempt attempt);
    }

    private final Database database;
    private final Rewriter rewriter;
    private final SessionLocal session;
    private final List<Mode> otherModes;
    private final BooleanSupplier translation;
    private final Set<Integer> misfits = new HashSet<>();
    private @Nullable Boolean isTranslated;
    private int currentId;

    /**
     * @param likelyMode the first mode to try for a definition that fails in the mode of the database
     * @param translation tells whether the generated columns were {@linkplain DefinitionModes#translateGeneratedColumns translated}
     *     before they were stored
     */
    public DefinitionLoader(Database database, Mode likelyMode, BooleanSupplier translation, Rewriter rewriter) {
        this.rewriter = rewriter;
        this.translation = translation;
        this.database = database;
        this.session = database.getSystemSession();
        DefinitionModes.useOriginal(database);
        this.otherModes = Stream.concat(
                        Stream.of(likelyMode),
                        Stream.of(Mode.ModeEnum.values()).map(mode -> Mode.getInstance(mode.name())))
                .map(DefinitionModes::original)
                .filter(mode -> mode != database.getMode())
                .distinct()
                .toList();
    }

    /**
     * Loads what can be loaded. Throws if the key space fails, or the statement is cancelled.
     *
     * @return the other definitions, each with the reason
     */
    public Map<Definition, String> load(Collection<Definition> definitions) {
        addMainSchemaOfOtherCase(definitions);
        List<Definition> pending = definitions.stream().sorted(ORDER).toList();
        for (List<Mode> modes = List.of(); ; ) {
            Map<Definition, String> failed = new LinkedHashMap<>();
            for (Definition definition : pending) {
                String reason = reasonToWait(definition, failed);
                reason = reason == null ? create(definition, modes) : reason;
                if (reason != null) {
                    failed.put(definition, reason);
                }
            }
            boolean hasNewViews = compileViews();
            if (failed.isEmpty() && !hasNewViews) {
                return failed;
            } else if (hasNewViews || failed.size() < pending.size()) {
                modes = List.of();
            } else if (modes.isEmpty()) {
                modes = otherModes;
            } else {
                failed.keySet().forEach(definition -> misfits.add(definition.id()));
                return withCauses(failed);
            }
            pending = new ArrayList<>(failed.keySet());
        }
    }

    /** Returns whether the object with this id is being created. */
    public boolean isLoading(int id) {
        return id == currentId;
    }

    /** Returns the ids of the definitions that other settings of the database might serve better. */
    public Set<Integer> misfits() {
        InvalidViews.of(database).forEach(view -> misfits.add(view.getId()));
        return misfits;
    }

    /** DATABASE_TO_LOWER changes the name of the main schema, which has no definition. */
    private void addMainSchemaOfOtherCase(Collection<Definition> definitions) {
        String other = database.getSettings().databaseToLower ? "PUBLIC" : "public";
        if (database.findSchema(other) != null
                || definitions.stream().anyMatch(each -> new Name(null, other).equals(each.name()))) {
            return;
        }
        for (Definition definition : definitions) {
            Name name = definition.name();
            if (name != null && other.equals(name.schema())) {
                misfits.add(definition.id());
                if (database.findSchema(other) == null) {
                    database.addDatabaseObject(
                            session, new Schema(database, 0, other, database.getSystemUser(), false));
                }
            }
        }
    }

    /** H2 would create the index or unique constraint that a constraint lacks, without entries. */
    private static @Nullable String reasonToWait(Definition definition, Map<Definition, String> failed) {
        if (definition.owner() == null && !definition.isTable()) {
            return null;
        }
        for (Definition other : failed.keySet()) {
            Name name = other.name();
            boolean isOwner = other.type() == definition.ownerType() && name != null && name.equals(definition.owner());
            boolean isKey =
                    definition.type() == DbObject.CONSTRAINT && other.isKey() && definition.mentions(other.owner());
            if (isOwner || isKey || (other.type() == DbObject.SETTING && other.has("COLLATION"))) {
                return "It needs the " + other + ".";
            }
        }
        return null;
    }

    /** Returns null, or the error in the mode of the database. */
    private @Nullable String create(Definition definition, List<Mode> modes) {
        Mode own = database.getMode();
        try {
            String error = create(definition, own);
            if (error == null) {
                return null;
            }
            for (Mode mode : modes) {
                if (create(definition, mode) == null) {
                    misfits.add(definition.id());
                    return null;
                }
            }
            return error;
        } finally {
            database.setMode(own);
        }
    }

    private @Nullable String create(Definition definition, Mode mode) {
        DbException error = create(definition, definition.sql(), mode);
        return error == null
                        || rewriter.loadRewritten(
                                database, definition.sql(), error, sql -> create(definition, sql, mode))
                ? null
                : message(error.getSQLException());
    }

    private @Nullable DbException create(Definition definition, String sql, Mode mode) {
        // H2 parses a view again at each use, and a trigger may run SQL of the application when it loads.
        database.setMode(definition.isForced() ? mode : DefinitionModes.literal(mode));
        // An alias may have the name of a function of another mode.
        boolean overrides = database.isAllowBuiltinAliasOverride();
        database.setAllowBuiltinAliasOverride(
                overrides || definition.type() == DbObject.FUNCTION_ALIAS || definition.type() == DbObject.AGGREGATE);
        currentId = definition.id();
        try {
            Prepared statement = session.prepare(sql);
            if (database.isStarting()) {
                statement.setPersistedObjectId(definition.id());
            }
            if (mode != Mode.getRegular() && definition.isTable() && !isTranslated()) {
                database.setMode(mode);
            }
            statement.update();
            return null;
        } catch (RuntimeException | LinkageError e) {
            DbException failure = DbException.convert(e);
            if (isTemporary(failure.getSQLException())) {
                throw failure;
            }
            return failure;
        } finally {
            currentId = 0;
            database.setAllowBuiltinAliasOverride(overrides);
        }
    }

    private boolean isTranslated() {
        if (isTranslated == null) {
            isTranslated = translation.getAsBoolean();
        }
        return isTranslated;
    }

    private static boolean isTemporary(SQLException e) {
        FailureKind kind = SqlErrorConverter.kind(e);
        return (kind != null && kind != FailureKind.REFUSED)
                || e.getErrorCode() == ErrorCode.LOCK_TIMEOUT_1
                || e.getErrorCode() == ErrorCode.STATEMENT_WAS_CANCELED
                || SqlErrorConverter.isOutOfMemory(e);
    }

    private static String message(SQLException e) {
        String text = e instanceof JdbcException h2 ? h2.getOriginalMessage() : String.valueOf(e.getMessage());
        return text.endsWith(".") ? text : text + ".";
    }

    /** Compiles the views that were created before their dependencies. Returns whether one has become valid. */
    private boolean compileViews() {
        boolean compiled = false;
        for (TableView view : InvalidViews.of(database)) {
            view.recompile(session, true, false);
            if (view.isInvalid()) {
                rewrite(view);
            }
            compiled |= !view.isInvalid();
        }
        return compiled;
    }

    private void rewrite(TableView view) {
        String stored = view.getQuerySQL();
        rewriter.loadRewritten(
                database, stored, InvalidViews.error(view), sql -> InvalidViews.replaceQuery(session, view, sql));
        if (view.isInvalid() && !view.getQuerySQL().equals(stored)) {
            InvalidViews.replaceQuery(session, view, stored);
        }
    }

    /** H2 says only that a dependency was not found. The user needs to know why it is missing. */
    private static Map<Definition, String> withCauses(Map<Definition, String> failed) {
        Map<Definition, String> explained = new LinkedHashMap<>();
        failed.forEach((definition, reason) -> explained.put(
                definition,
                failed.keySet().stream()
                        .filter(other -> other != definition && definition.mentions(other.name()))
                        .findFirst()
                        .map(other -> reason + " The " + other + " does not load: "
                                + explained.getOrDefault(other, failed.get(other)))
                        .orElse(reason)));
        return explained;
    }
}
