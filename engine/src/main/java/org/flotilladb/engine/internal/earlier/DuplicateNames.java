package org.flotilladb.engine.internal.earlier;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.h2.engine.DbObject;
import org.jspecify.annotations.Nullable;

/**
 * Separates objects that have one name. Earlier releases omitted a definition that did not load, and gave its name to a new object.
 * The object with the lowest id keeps the name, as in those releases. Used by one thread.
 */
public final class DuplicateNames {
    private record Key(int type, @Nullable Name name) {}

    private final Map<Key, List<Definition>> byName = new HashMap<>();
    private final BiPredicate<Definition, Definition> hasEntries;

    private DuplicateNames(Collection<Definition> definitions, BiPredicate<Definition, Definition> hasEntries) {
        this.hasEntries = hasEntries;
        for (Definition definition : definitions) {
            if (definition.isInSchema()) {
                byName.computeIfAbsent(new Key(definition.type(), definition.name()), key -> new ArrayList<>(1))
                        .add(definition);
            }
        }
    }

    /**
     * Returns the definitions whose text must change, by their ids.
     *
     * @param definitions in the order of their ids
     * @param hasEntries whether the keys of a table contain entries of an index
     */
    public static Map<Integer, Definition> separate(
            Collection<Definition> definitions, BiPredicate<Definition, Definition> hasEntries) {
        DuplicateNames names = new DuplicateNames(definitions, hasEntries);
        Map<Integer, Definition> changed = new TreeMap<>();
        if (names.byName.values().stream().anyMatch(same -> same.size() > 1)) {
            for (Definition definition : definitions) {
                Definition separate = names.rename(definition, definition);
                separate = names.rename(separate, names.tableOf(definition));
                separate = names.rename(separate, names.indexOf(definition));
                if (!separate.sql().equals(definition.sql())) {
                    changed.put(definition.id(), separate);
                }
            }
        }
        return changed;
    }

    /** Writes the new name of {@code object}, if it has one, into a text. */
    private Definition rename(Definition text, @Nullable Definition object) {
        Name name = object == null ? null : object.name();
        if (object == null || name == null || named(object.type(), name).indexOf(object) < 1) {
            return text;
        }
        return text.renamed(name, new Name(name.schema(), name.name() + "_DUPLICATE_" + object.id()));
    }

    private List<Definition> named(int type, @Nullable Name name) {
        return byName.getOrDefault(new Key(type, name), List.of());
    }

    /** Returns the table of an index, constraint or trigger. */
    private @Nullable Definition tableOf(Definition attached) {
        List<Definition> tables = named(attached.ownerType(), attached.owner());
        Definition index = indexOf(attached);
        if (index != null) {
            return tableOf(index);
        }
        List<Definition> withEntries = tables.size() < 2 || attached.type() != DbObject.INDEX
                ? List.of()
                : tables.stream()
                        .filter(table -> hasEntries.test(table, attached))
                        .toList();
        return createdBefore(attached, withEntries.isEmpty() ? tables : withEntries);
    }

    /** Returns the index that a constraint owns. */
    private @Nullable Definition indexOf(Definition constraint) {
        Name name = constraint.type() == DbObject.CONSTRAINT ? constraint.nameAfter("INDEX") : null;
        Name table = constraint.owner();
        return createdBefore(
                constraint,
                named(DbObject.INDEX, name).stream()
                        .filter(index -> table != null && table.equals(index.owner()))
                        .toList());
    }

    /** One statement takes ascending ids for a table, its indexes and their constraints. */
    private static @Nullable Definition createdBefore(Definition definition, List<Definition> candidates) {
        return candidates.stream()
                .reduce((first, next) -> next.id() < definition.id() ? next : first)
                .orElse(null);
    }
}
