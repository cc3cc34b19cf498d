package org.flotilladb.engine.internal.definition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.h2.engine.DbObject;
import org.jspecify.annotations.Nullable;

/** The definitions of one catalog, and the dependencies that their names suggest. Not safe for use by several threads. */
public final class DefinitionSet {
    private final Map<Integer, Definition> byId = new TreeMap<>();
    private final Map<Name, List<Definition>> byFoldedName = new HashMap<>();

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
    }

    void remove(int id) {
        Definition removed = byId.remove(id);
        Name name = removed == null ? null : removed.name();
        if (name != null) {
            byFoldedName.computeIfPresent(
                    name.folded(), (key, same) -> same.remove(removed) && same.isEmpty() ? null : same);
        }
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
            for (Name name : open.remove().mentions()) {
                named(name).stream().filter(found::add).forEach(open::add);
            }
        }
        return found;
    }

    /** Returns the definitions that use one of these, directly or through views. */
    Set<Definition> dependents(Collection<Definition> definitions) {
        Set<Definition> found = new LinkedHashSet<>();
        for (Collection<Definition> used = definitions; !used.isEmpty(); ) {
            Set<Name> names = new LinkedHashSet<>();
            used.stream().map(Definition::name).forEach(name -> {
                if (name != null) {
                    names.add(name.folded());
                }
            });
            List<Definition> views = new ArrayList<>();
            for (Definition each : all()) {
                if (each.mentions().stream().anyMatch(names::contains)
                        && found.add(each)
                        && each.type() == DbObject.TABLE_OR_VIEW
                        && each.isForced()) {
                    views.add(each);
                }
            }
            used = views;
        }
        return found;
    }
}
