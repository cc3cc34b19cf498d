package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.flotilladb.engine.internal.catalog.CatalogDifference;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.catalog.SchemaChange;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.codec.TableParameter;
import org.flotilladb.engine.internal.definition.CatalogChange;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.DefinitionLoader;
import org.flotilladb.engine.internal.definition.DefinitionSet;
import org.flotilladb.engine.internal.definition.MissingClass;
import org.flotilladb.engine.internal.definition.StandIns;
import org.flotilladb.engine.internal.definition.UnloadedDefinition;
import org.flotilladb.engine.internal.earlier.DuplicateNames;
import org.flotilladb.engine.internal.earlier.EarlierSyntax;
import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.flotilladb.engine.internal.h2.H2ClassNames;
import org.flotilladb.engine.internal.h2.LoadedObjects;
import org.flotilladb.engine.internal.h2.ViewRights;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.ConnectionInfo;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.table.TableView;

/**
 * The definitions that one mirror shows. It loads them when H2 starts, and verifies each change before its commit. Only the session
 * that has locked the catalog changes it. All threads can ask what has not loaded.
 */
public final class MirrorCatalog {
    /** These objects load on a stand-in, too. A trigger may also run SQL when it loads, which needs all other objects. */
    private static final Set<Integer> AFTER_STAND_INS = Set.of(DbObject.TRIGGER, DbObject.COMMENT);

    /** These load on a stand-in as well, but other definitions may need them. */
    private static final Set<Integer> AGAIN_AFTER_STAND_INS = Set.of(DbObject.SYNONYM, DbObject.RIGHT);

    private final CatalogMirror mirror;
    private final DefinitionKeys keys;
    private final Consumer<Database> builtIns;
    private DefinitionSet definitions = new DefinitionSet();
    private final Map<Integer, UnloadedDefinition> unloaded = new ConcurrentSkipListMap<>();
    /** The definitions whose stored text has the name of another object. */
    private final Map<Integer, Definition> renamed = new ConcurrentSkipListMap<>();
    /** The ids of the rows that were written since the last commit. Some of the writes may be undone. */
    private final Set<Integer> touchedIds = new TreeSet<>();

    private DefinitionLoader loader;

    /** The tables of {@link CatalogKeys#mainColumnRefused}, as of the rows that were loaded last. */
    private Set<Long> refusedMainColumns = Set.of();

    /** False if the objects differ from the definitions in ways that no update would find. */
    private volatile boolean canFollow = true;

    /** @param builtIns adds the objects to a database that definitions can use without defining them */
    MirrorCatalog(CatalogMirror mirror, Consumer<Database> builtIns) {
        this.mirror = mirror;
        this.keys = new DefinitionKeys(mirror);
        this.builtIns = builtIns;
    }

    /** Returns the definitions that have not loaded, with tables and domains before their parts. */
    public List<UnloadedDefinition> unloaded() {
        return unloaded.values().stream()
                .sorted(Comparator.comparing(each -> each.definition().owner() != null))
                .toList();
    }

    /** Throws if a definition has not loaded. */
    void checkComplete() {
        if (!unloaded.isEmpty()) {
            throw unloaded().get(0).error();
        }
    }

    /**
     * Something that the user must know about a definition.
     *
     * @param table the name of the table that it concerns, with the schema; or null
     */
    public record Problem(String table, String message) {}

    /** Returns the definitions that have not loaded, and the tables that had the name of another one. */
    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        for (UnloadedDefinition each : unloaded()) {
            Definition definition = each.definition();
            Object table = definition.type() == DbObject.TABLE_OR_VIEW ? definition.name() : definition.owner();
            problems.add(new Problem(Objects.toString(table, null), each.message()));
        }
        for (Definition each : renamed.values()) {
            if (each.type() == DbObject.TABLE_OR_VIEW) {
                problems.add(new Problem(
                        String.valueOf(each.name()),
                        "An earlier release has created two tables with one name. The second one is now the " + each
                                + ": compare their rows, then drop or rename it."));
            }
        }
        return problems;
    }

    /** Called within a statement, so that no DDL statement changes the definitions. */
    public List<MissingClass> missingClasses() {
        return MissingClass.among(definitions.all());
    }

    /** Returns the prefixes of the keys of the tables that have not loaded. */
    public List<byte[]> unloadedPrefixes() {
        return unloaded().stream()
                .map(each -> keys.prefix(each.definition()))
                .filter(Objects::nonNull)
                .toList();
    }

    // ---- loading ----------------------------------------------------------------------------------------------------

    /** @param stored what the present statement of the session has read, in the order of the ids */
    void load(SessionLocal session, List<Definition> stored) {
        KeyTransaction reader = mirror.state(session).transaction(session);
        mirror.catalogVersion().loads(reader);
        readRefusedMainColumns(reader);
        Database database = mirror.database();
        renamed.putAll(DuplicateNames.separate(stored, keys::hasEntries));
        List<Definition> separate = stored.stream()
                .map(each -> renamed.getOrDefault(each.id(), each))
                .toList();
        separate.forEach(definitions::put);
        loader = newLoader(database);
        create(separate);
        AuthenticatedUsers.enable(database);
        canFollow = renamed.isEmpty() && !isEmpty();
    }

    private void readRefusedMainColumns(KeyTransaction reader) {
        byte[] prefix = CatalogKeys.refusedMainColumns(mirror.databaseId());
        refusedMainColumns = new HashSet<>();
        for (KeyCursor refused = reader.scan(prefix, KeyBytes.after(prefix), false, 0); refused.next(); ) {
            refusedMainColumns.add(KeyBytes.numberAt(refused.key(), prefix.length));
        }
    }

    boolean isMainColumnRefused(long table) {
        return refusedMainColumns.contains(table);
    }

    private void create(List<Definition> some) {
        BitSet usedIds = LoadedObjects.usedIds(mirror.database());
        some.forEach(each -> usedIds.set(each.id()));
        List<Definition> first = new ArrayList<>();
        List<Definition> last = new ArrayList<>();
        some.forEach(each -> (AFTER_STAND_INS.contains(each.type()) ? last : first).add(each));
        StandIns standIns = new StandIns(mirror.database(), keys);
        loader.load(first).forEach((definition, reason) -> {
            if (AGAIN_AFTER_STAND_INS.contains(definition.type())) {
                last.add(definition);
            } else {
                unloaded.put(definition.id(), standIns.add(definition, reason));
            }
        });
        loader.load(last).forEach((definition, reason) -> {
            // A comment fails only if its object is gone.
            if (definition.type() != DbObject.COMMENT) {
                unloaded.put(definition.id(), standIns.add(definition, reason));
            }
        });
    }

    private DefinitionLoader newLoader(Database database) {
        H2ClassNames.install(database);
        builtIns.accept(database);
        CaseFunctions.install(database);
        RecordedSettings recorded = mirror.owner().recordedSettings();
        return new DefinitionLoader(
                database,
                recorded.mode(),
                () -> recorded.isTranslated() || RecordedSettings.read(mirror).isTranslated(),
                EarlierSyntax::loadRewritten);
    }

    /** Returns whether H2 is creating the object of this stored definition. */
    boolean isLoading(int id) {
        return loader != null && loader.isLoading(id);
    }

    /** See {@link DefinitionLoader#misfits}. */
    Set<Integer> misfits() {
        return loader.misfits();
    }

    // ---- updates ----------------------------------------------------------------------------------------------------

    boolean canFollow() {
        return canFollow;
    }

    /** Reads what differs between the objects of a former version and the rows of the mirror's. Returns null if no update can mend that. */
    CatalogUpdate planUpdate(KeyTransaction reader, MirrorVersion from) {
        // Until the update is complete.
        canFollow = false;
        CatalogDifference difference =
                CatalogDifference.between(reader, mirror.databaseId(), from.number(), mirror.version());
        if (difference == null) {
            return null;
        }
        CatalogUpdate update =
                new CatalogUpdate(mirror, definitions, mirror.changedObjects().ids());
        if (mirror.temporaries().dropCopied() || from.isSpoiled()) {
            update.addTraces();
        }
        update.read(reader, difference.ids());
        readRefusedMainColumns(reader);
        return update.isPossible(unloaded.values()) ? update : null;
    }

    /** Returns the numbers of the tables that an update loads. */
    List<Long> tableNumbers(CatalogUpdate update) {
        return update.next().stream()
                .map(DefinitionKeys::parameter)
                .filter(Objects::nonNull)
                .map(TableParameter::table)
                .toList();
    }

    /**
     * Returns false if a definition does not load. A new mirror then decides about it, with all other definitions in view.
     *
     * @param finish runs if all have loaded
     */
    boolean apply(CatalogUpdate update, Runnable finish) throws SQLException {
        Database database = mirror.database();
        for (Definition each : update.next()) {
            mirror.owner().guard().check(each.sql(), database);
        }
        int unloadedBefore = unloaded.size();
        touchedIds.clear();
        update.removeObjects();
        LoadedObjects.load(database, () -> {
            create(update.next());
            if (update.revokes()) {
                TableView.recheckOwnerRights(database.getSystemSession());
            }
        });
        if (unloaded.size() == unloadedBefore) {
            finish.run();
            canFollow = true;
        }
        return canFollow;
    }

    /** Frees the memory of a mirror on which no statement will run again. */
    void clear() {
        canFollow = false;
        definitions = new DefinitionSet();
        Database database = mirror.database();
        LoadedObjects.remove(database, LoadedObjects.of(database, database.getAllSchemasNoMeta()));
    }

    // ---- changes ----------------------------------------------------------------------------------------------------

    void rowWritten(int id) {
        touchedIds.add(id);
    }

    /** Throws if H2 is about to store a stand-in in the place of its definition. */
    void checkUpdate(int id, int type, String sql) {
        UnloadedDefinition each = unloaded.get(id);
        if (each != null
                && !(each.definition().type() == type && each.definition().sql().equals(sql))) {
            throw each.error();
        }
    }

    /** Called before the commit of a transaction that has changed the catalog. Throws if the result would not load.
     * Returns the names of the users that it drops or renames. */
    List<String> commits(KeyTransaction transaction, SchemaChange version) {
        List<String> droppedUsers = new ArrayList<>();
        boolean wasEmpty = isEmpty();
        int unloadedBefore = unloaded.size();
        CatalogChange change = new CatalogChange(definitions, unloaded.values());
        renamed.keySet().removeAll(touchedIds);
        boolean hasOrphans = dropSynonymsOfDroppedSchemas(transaction);
        for (int id : touchedIds) {
            Definition next = Definition.stored(id, transaction.get(CatalogKeys.catalogRow(mirror.databaseId(), id)));
            UnloadedDefinition standIn = unloaded.get(id);
            if (standIn != null
                    && (next == null || !next.sql().equals(standIn.definition().sql()))) {
                unloaded.remove(id);
            }
            countDroppedUser(transaction, definitions.get(id), next, droppedUsers);
            version.changesRow(id, definitions.get(id), next);
            if (definitions.get(id) instanceof Definition before) {
                // They may still refer to the earlier object, whose name no later update knows.
                definitions.users(before).forEach(mirror.changedObjects()::add);
            }
            change.set(id, next);
        }
        touchedIds.clear();
        if (!mirror.complete()) {
            return droppedUsers;
        }
        // New ids could give the names to the other objects, so the first change stores them.
        List<Definition> rewritten = new ArrayList<>(renamed.values());
        renamed.clear();
        rewritten.addAll(change.verify(mirror.database(), this::tryToLoad));
        for (Definition each : rewritten) {
            version.changesRow(each.id(), each, each);
            mirror.changedObjects().add(each.id());
            transaction.put(
                    CatalogKeys.catalogRow(mirror.databaseId(), each.id()),
                    CatalogRow.encode(each.id(), each.type(), each.sql()));
        }
        if (wasEmpty && !isEmpty()) {
            RecordedSettings own = RecordedSettings.of(mirror.owner().settings(), mirror.database());
            transaction.put(CatalogKeys.settings(mirror.databaseId()), own.toBytes());
            mirror.owner().records(own);
        }
        boolean needsNewMirror = hasOrphans || unloaded.size() != unloadedBefore || change.concernsUnloaded();
        canFollow = (canFollow || wasEmpty) && !isEmpty() && !needsNewMirror;
        if (needsNewMirror
                || !rewritten.isEmpty()
                || change.outdatesQueries()
                || !definitions
                        .looseViews(mirror.database().getAllTablesAndViews())
                        .isEmpty()
                || ViewRights.needNewMirror(mirror.database())) {
            mirror.retire();
        }
        return droppedUsers;
    }

    private void countDroppedUser(KeyTransaction transaction, Definition before, Definition next, List<String> names) {
        if (before != null
                && before.type() == DbObject.USER
                && (next == null || !before.name().equals(next.name()))) {
            byte[] key =
                    CatalogKeys.userDrops(mirror.databaseId(), before.name().name());
            transaction.put(key, StoredNumber.toBytes(StoredNumber.of(transaction.get(key)) + 1));
            names.add(before.name().name());
        }
    }

    /** H2 forgets the synonyms for tables of other schemas. Returns whether there were any; their tables still refer to them. */
    private boolean dropSynonymsOfDroppedSchemas(KeyTransaction transaction) {
        boolean dropsSchema = touchedIds.stream()
                .map(definitions::get)
                .anyMatch(each -> each != null
                        && each.type() == DbObject.SCHEMA
                        && transaction.get(CatalogKeys.catalogRow(mirror.databaseId(), each.id())) == null);
        boolean found = false;
        for (Definition each : dropsSchema ? definitions.all() : List.<Definition>of()) {
            if (each.type() == DbObject.SYNONYM
                    && mirror.database().findSchema(each.name().schema()) == null) {
                transaction.delete(CatalogKeys.catalogRow(mirror.databaseId(), each.id()));
                found |= touchedIds.add(each.id());
            }
        }
        return found;
    }

    boolean isView(int id) {
        Definition definition = definitions.get(id);
        return definition != null && definition.isView();
    }

    boolean isEmpty() {
        return definitions.all().stream().noneMatch(Definition::isInSchema);
    }

    /** Loads definitions into a database of H2 that has no rows and no key space. Returns those that fail. */
    private Map<Definition, String> tryToLoad(Collection<Definition> some) {
        Properties settings = new Properties();
        settings.putAll(RecordedSettings.of(mirror.owner().settings(), mirror.database())
                .values());
        Database trial = new Database(new ConnectionInfo("jdbc:h2:mem:", settings, "", ""), null);
        try {
            trial.getSystemSession().setQuirksMode(true);
            return newLoader(trial)
                    .load(some.stream()
                            .filter(each -> each.type() != DbObject.SETTING && each.type() != DbObject.TRIGGER)
                            .toList());
        } finally {
            trial.shutdownImmediately();
        }
    }
}
