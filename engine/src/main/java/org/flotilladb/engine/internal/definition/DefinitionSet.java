package org.flotilladb.engine.internal.definition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.h2.engine.DbObject;
import org.h2.table.Table;
import org.h2.table.TableView;
import org.jspecify.annotations.Nullable;

/** The definitions of one catalog, and the dependencies that their names suggest. Not safe for use by several threads. */
public final class DefinitionSet {
    private final Map<Integer, Definition> byId = new TreeMap<>();
    private final Map<Name, List<Definition>> byFoldedName = new HashMap<>();

    /** The ids of the definitions that refer to a folded name. */
    private final Map<Name, Set<Integer>> byReference = new HashMap<>();

    /** Returns the definitions in the order of their ids. */
    public Collection<Definition> all() {
        return byId.values();
    }

    public @Nullable Definition get(int id) {
        return byId.get(id);
    }

    /** Adds a definition, or replaces the one with its id. */
    public void put(Definition definition) {
        remove(definition.id());
        byId.put(definition.id(), definition);
        Name name = definition.name();
        if (name != null) {
            byFoldedName
                    .computeIfAbsent(name.folded(), key -> new ArrayList<>(1))
                    .add(definition);
        }
        for (Name used : definition.references()) {
            byReference.computeIfAbsent(used, key -> new HashSet<>(2)).add(definition.id());
        }
    }

    /** Returns the ids of the definitions that mention another one. H2 writes the call of an aggregate without its schema. */
    public Set<Integer> users(Definition used) {
        Name name = used.name();
        if (name == null) {
            return Set.of();
        }
        Name written = used.type() == DbObject.AGGREGATE ? new Name(null, name.name()) : name;
        return byReference.getOrDefault(written.folded(), Set.of());
    }

    void remove(int id) {
        Definition removed = byId.remove(id);
        Name name = removed == null ? null : removed.name();
        if (name != null) {
            byFoldedName.computeIfPresent(
                    name.folded(), (key, same) -> same.remove(removed) && same.isEmpty() ? null : same);
        }
        if (removed != null) {
            for (Name used : removed.references()) {
                byReference.computeIfPresent(used, (key, ids) -> ids.remove(id) && ids.isEmpty() ? null : ids);
            }
        }
    }

    /**
     * Applies changed rows, and returns the ids of all objects that must be created again. A table or domain goes with its parts. Only a
     * check or foreign key is created again without its table, so that a change of a table does not spread to those that refer to it.
     *
     * @param rows null for a removed row
     */
    public Set<Integer> replace(Map<Integer, @Nullable Definition> rows) {
        ArrayDeque<Definition> open = new ArrayDeque<>();
        rows.forEach((id, next) -> {
            Stream.of(get(id), next).filter(Objects::nonNull).forEach(open::add);
            remove(id);
            Optional.ofNullable(next).ifPresent(this::put);
        });
        Set<Integer> ids = new TreeSet<>(rows.keySet());
        while (!open.isEmpty()) {
            Definition each = open.remove();
            Name owner = each.owner();
            List<Definition> reached = new ArrayList<>();
            users(each).forEach(id -> reached.add(byId.get(id)));
            boolean standsAlone = each.type() == DbObject.CONSTRAINT && each.belongsToTable() && !each.isKey();
            if (owner != null && (!standsAlone || rows.containsKey(each.id()))) {
                reached.addAll(named(owner.folded()));
            }
            reached.stream().filter(other -> ids.add(other.id())).forEach(open::add);
        }
        return ids;
    }

    /**
     * Returns the views among some tables that any change may concern: invalid ones, and those that were forced in as the user wrote them.
     * Only a text that H2 has written names its dependencies.
     */
    public List<Definition> looseViews(List<Table> tables) {
        List<Definition> found = new ArrayList<>();
        for (Table table : tables) {
            if (table instanceof TableView view
                    && get(view.getId()) instanceof Definition stored
                    && (view.isInvalid() || !stored.sql().endsWith(view.getQuerySQL()))) {
                found.add(stored);
            }
        }
        return found;
    }

    /** Returns the sequences that some definitions name. */
    public List<Definition> sequencesOf(Collection<Integer> ids) {
        return ids.stream()
                .map(byId::get)
                .filter(Objects::nonNull)
                .flatMap(each -> each.references().stream())
                .flatMap(name -> named(name).stream())
                .filter(each -> each.type() == DbObject.SEQUENCE)
                .toList();
    }

    List<Definition> named(Name folded) {
        return byFoldedName.getOrDefault(folded, List.of());
    }

    /** Returns the definition with the type and the exact name of another one, or null. */
    @Nullable
    Definition successorOf(Definition former) {
        Name name = former.name();
        return name == null
                ? null
                : named(name.folded()).stream()
                        .filter(each -> each.type() == former.type() && name.equals(each.name()))
                        .findFirst()
                        .orElse(null);
    }

    /** Returns these definitions with all that they need. */
    Set<Definition> withDependencies(Collection<Definition> definitions) {
        Set<Definition> found = new LinkedHashSet<>(definitions);
        for (ArrayDeque<Definition> open = new ArrayDeque<>(found); !open.isEmpty(); ) {
            for (Name name : open.remove().references()) {
                named(name).stream().filter(found::add).forEach(open::add);
            }
        }
        return found;
    }

    /** Returns the definitions that use one of these, directly or through views. */
    Set<Definition> dependents(Collection<Definition> definitions) {
        Set<Definition> found = new LinkedHashSet<>();
        for (Collection<Definition> used = definitions; !used.isEmpty(); ) {
            Set<Integer> ids = new TreeSet<>();
            used.forEach(each -> ids.addAll(users(each)));
            List<Definition> views = new ArrayList<>();
            for (int id : ids) {
                Definition each = Objects.requireNonNull(byId.get(id));
                if (found.add(each) && each.type() == DbObject.TABLE_OR_VIEW && each.isForced()) {
                    views.add(each);
                }
            }
            used = views;
        }
        return found;
    }
}
