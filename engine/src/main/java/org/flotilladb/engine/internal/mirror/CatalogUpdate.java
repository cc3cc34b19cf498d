package org.flotilladb.engine.internal.mirror;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.DefinitionSet;
import org.flotilladb.engine.internal.definition.UnloadedDefinition;
import org.flotilladb.engine.internal.h2.CaseFunctions;
import org.flotilladb.engine.internal.h2.LoadedObjects;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.schema.Schema;
import org.h2.table.Table;

/**
 * Decides which objects of a mirror are created again, so that it equals a new one. No object is altered: a changed one is replaced
 * together with all that refer to it. Used once, while no statement runs on the mirror.
 */
final class CatalogUpdate {
    private final CatalogMirror mirror;
    private final Database database;
    private final DefinitionSet definitions;

    /** The ids whose rows are read. */
    private final Set<Integer> changedIds = new TreeSet<>();

    /** The definitions that the objects had, and those that take their place. */
    private final List<Definition> former = new ArrayList<>();

    private final List<Definition> next = new ArrayList<>();
    private Set<Integer> replacedIds = Set.of();
    private boolean isRepair;
    private boolean hasForeignIds;

    /** Those of {@link #next}; null before they are needed. */
    private Set<String> nextTexts;

    CatalogUpdate(CatalogMirror mirror, DefinitionSet definitions, Collection<Integer> ids) {
        this.mirror = mirror;
        this.database = mirror.database();
        this.definitions = definitions;
        changedIds.addAll(ids);
    }

    /** Adds what a statement may have left that did not commit: objects that are missing, new or renamed, and the sequences of its tables. */
    void addTraces() {
        isRepair = true;
        Set<Integer> intact = new HashSet<>();
        for (DbObject object : LoadedObjects.of(database, database.getAllSchemasNoMeta())) {
            Definition definition = definitions.get(object.getId());
            if (definition == null || !definition.isNameOf(object) || !intact.add(object.getId())) {
                changedIds.add(object.getId());
            }
        }
        for (Definition each : definitions.all()) {
            if (each.type() != DbObject.SETTING && !intact.contains(each.id())) {
                changedIds.add(each.id());
            }
        }
        definitions.sequencesOf(changedIds).forEach(sequence -> changedIds.add(sequence.id()));
    }

    /** Reads the changed rows into the definitions, with one request. */
    void read(KeyTransaction reader, Set<Integer> ofLaterVersions) {
        changedIds.addAll(ofLaterVersions);
        List<byte[]> keys = changedIds.stream()
                .map(id -> CatalogKeys.catalogRow(mirror.databaseId(), id))
                .toList();
        Iterator<byte[]> values = (keys.isEmpty() ? keys : reader.getAll(keys)).iterator();
        Map<Integer, Definition> rows = new HashMap<>();
        for (int id : changedIds) {
            rows.put(id, Definition.stored(id, values.next()));
        }
        List<Table> tables = database.getAllTablesAndViews();
        // Another process may have given the id of a temporary linked table to one of its objects.
        hasForeignIds = tables.stream().anyMatch(table -> table.isTemporary() && table.getId() > 0);
        definitions.looseViews(tables).stream()
                .filter(view -> !rows.containsKey(view.id()))
                .forEach(view -> rows.put(view.id(), view));
        rows.keySet().stream().map(definitions::get).filter(Objects::nonNull).forEach(former::add);
        replacedIds = definitions.replace(rows);
        for (int id : replacedIds) {
            if (definitions.get(id) instanceof Definition each) {
                next.add(each);
                if (!rows.containsKey(id)) {
                    former.add(each);
                }
            }
        }
    }

    /** Returns false if the change reaches further than the names in the definitions show. */
    boolean isPossible(Collection<UnloadedDefinition> unloaded) {
        return !hasForeignIds
                && former.stream().noneMatch(this::isFoundation)
                && next.stream().noneMatch(this::changesParser)
                && unloaded.stream()
                        .map(UnloadedDefinition::definition)
                        .noneMatch(standIn -> replacedIds.contains(standIn.id())
                                || next.stream()
                                        .anyMatch(each ->
                                                each.mentions(standIn.name()) || each.mentions(standIn.owner())));
    }

    /** The first administrator owns the main schema, and H2 omits the grant of a role that a user has through another one. */
    private boolean isFoundation(Definition removed) {
        return changesParser(removed)
                || removed.id() == mirror.keeper().getUser().getId()
                || (removed.type() == DbObject.USER && removed.has("ADMIN"))
                || (removed.type() == DbObject.RIGHT && !removed.has("ON") && !isKept(removed));
    }

    private boolean changesParser(Definition each) {
        return each.type() == DbObject.SETTING
                || ((each.type() == DbObject.FUNCTION_ALIAS || each.type() == DbObject.AGGREGATE)
                        && CaseFunctions.allowsOverride(database));
    }

    private boolean isKept(Definition removed) {
        nextTexts = nextTexts != null
                ? nextTexts
                : next.stream().map(Definition::sql).collect(Collectors.toSet());
        return nextTexts.contains(removed.sql());
    }

    /** Whether a view of another owner may have lost its right. */
    boolean revokes() {
        return former.stream().anyMatch(each -> each.type() == DbObject.RIGHT && !isKept(each));
    }

    Set<Integer> replacedIds() {
        return replacedIds;
    }

    /** Returns the definitions to load after {@link #removeObjects}. */
    List<Definition> next() {
        return next;
    }

    void removeObjects() {
        if (!former.isEmpty() || isRepair) {
            List<DbObject> objects = LoadedObjects.of(database, isRepair ? database.getAllSchemasNoMeta() : schemas());
            objects.removeIf(object -> !replacedIds.contains(object.getId()));
            LoadedObjects.remove(database, objects);
        }
        BitSet usedIds = LoadedObjects.usedIds(database);
        replacedIds.stream().filter(id -> id > 0).forEach(usedIds::clear);
        if (isRepair) {
            // A job counts on it that new objects get the lowest free ids.
            usedIds.clear(1, Math.max(1, usedIds.length()));
            definitions.all().forEach(each -> usedIds.set(each.id()));
            LoadedObjects.removeLostRights(database);
            database.getAllSchemasNoMeta().forEach(LoadedObjects::freeNames);
        }
    }

    private Set<Schema> schemas() {
        return former.stream()
                .filter(each -> each.isInSchema() || each.type() == DbObject.SCHEMA)
                .map(each ->
                        each.isInSchema() ? each.name().schema() : each.name().name())
                .distinct()
                .map(database::findSchema)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }
}
