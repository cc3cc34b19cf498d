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
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.h2.engine.DbObject;
import org.jspecify.annotations.Nullable;

/** The definitions of one catalog, and the dependencies that their names suggest. Not safe for use by several threads. */
public final class DefinitionSet {
    private final Map<Integer, Definition> byId = new TreeMap<>();
    private final Map<Name, List<Definition>> byFoldedName = new HashMap<>();

    /** The ids of the definitions that mention a folded name. Null until a change needs it, because it costs a parse of each text. */
    private @Nullable Map<Name, Set<Integer>> byMention;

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
        if (byMention != null) {
            addMentions(byMention, definition);
        }
    }

    private static void addMentions(Map<Name, Set<Integer>> index, Definition definition) {
        definition
                .mentions()
                .forEach(name ->
                        index.computeIfAbsent(name, key -> new HashSet<>(2)).add(definition.id()));
    }

    private Map<Name, Set<Integer>> byMention() {
        if (byMention == null) {
            Map<Name, Set<Integer>> index = new HashMap<>();
            all().forEach(each -> addMentions(index, each));
            byMention = index;
        }
        return byMention;
    }

    void remove(int id) {
        Definition removed = byId.remove(id);
        Name name = removed == null ? null : removed.name();
        if (name != null) {
            byFoldedName.computeIfPresent(
                    name.folded(), (key, same) -> same.remove(removed) && same.isEmpty() ? null : same);
        }
        if (removed != null && byMention != null) {
            for (Name mentioned : removed.mentions()) {
                byMention.computeIfPresent(mentioned, (key, ids) -> ids.remove(id) && ids.isEmpty() ? null : ids);
            }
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
            Set<Integer> ids = new TreeSet<>();
            for (Definition each : used) {
                Name name = each.name();
                ids.addAll(name == null ? Set.of() : byMention().getOrDefault(name.folded(), Set.of()));
            }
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
