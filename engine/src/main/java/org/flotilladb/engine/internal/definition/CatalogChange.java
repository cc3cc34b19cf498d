package org.flotilladb.engine.internal.definition;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.definition.Definition.Name;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.engine.Database;
import org.h2.engine.DbObject;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.jspecify.annotations.Nullable;

/**
 * What one transaction changes in the catalog. Before the commit it verifies that each definition still loads. H2 tracks only some
 * dependencies, and after a rename it leaves the old name in some definitions. Used by one thread.
 */
public final class CatalogChange {
    private final DefinitionSet catalog;
    private final Collection<UnloadedDefinition> unloaded;
    /** The earlier texts of the changed and the removed definitions. */
    private final List<Definition> former = new ArrayList<>();

    private final List<Definition> written = new ArrayList<>();

    /**
     * @param catalog receives the changes
     * @param unloaded the definitions that did not load before, and that the transaction has not dropped
     */
    public CatalogChange(DefinitionSet catalog, Collection<UnloadedDefinition> unloaded) {
        this.catalog = catalog;
        this.unloaded = unloaded;
    }

    /** @param next null if the transaction has removed the definition */
    public void set(int id, @Nullable Definition next) {
        Definition before = catalog.get(id);
        if (before != null && next != null && before.sql().equals(next.sql())) {
            return;
        }
        if (before != null) {
            former.add(before);
            catalog.remove(id);
        }
        if (next != null) {
            written.add(next);
            catalog.put(next);
        }
    }

    /** Returns whether a definition that did not load might load now. */
    public boolean concernsUnloaded() {
        return unloaded.stream()
                .anyMatch(each ->
                        written.stream().anyMatch(next -> each.definition().mentions(next.name())));
    }

    /**
     * Returns whether another definition still has the types of an earlier object. H2 compiles a view again only for the tables and views
     * of its outermost FROM clause. And a table reads its rows with the values that an ENUM had before ALTER TYPE.
     */
    public boolean outdatesQueries() {
        return former.stream()
                        .anyMatch(each -> each.type() == DbObject.DOMAIN
                                && !catalog.dependents(List.of(each)).isEmpty())
                || Stream.concat(former.stream(), written.stream())
                        .filter(Definition::isInSchema)
                        .anyMatch(changed -> catalog.dependents(List.of(changed)).stream()
                                .filter(user -> !written.contains(user))
                                .anyMatch(user -> user.hasInnerQuery()
                                        || (user.isView() && changed.type() != DbObject.TABLE_OR_VIEW)));
    }

    /**
     * Throws if a definition would no longer load.
     *
     * @param live the database in which the statement has run
     * @param trial loads definitions into an empty database, and returns those that fail
     * @return the definitions whose text must be replaced too
     */
    public List<Definition> verify(Database live, Function<Collection<Definition>, Map<Definition, String>> trial) {
        unloaded.forEach(this::checkNotHarmed);
        Set<Definition> affected = new LinkedHashSet<>(written);
        affected.addAll(catalog.dependents(former));
        affected.removeIf(this::needsNoTrial);
        if (affected.isEmpty() || (former.isEmpty() && affected.stream().allMatch(each -> isSimple(each, live)))) {
            return List.of();
        }
        List<Definition> refreshed = new ArrayList<>();
        Map<Definition, String> failed = trial.apply(catalog.withDependencies(affected));
        failed.keySet().retainAll(affected);
        if (failed.isEmpty()) {
            return refreshed;
        }
        Map<Integer, String> firstReasons = new HashMap<>();
        failed.forEach((definition, reason) -> firstReasons.put(definition.id(), reason));
        for (Definition stale : failed.keySet()) {
            Definition fresh = refresh(stale, live);
            if (!fresh.sql().equals(stale.sql())) {
                catalog.put(fresh);
                refreshed.add(fresh);
                affected.add(fresh);
            }
        }
        // Names do not show all dependencies, so only the whole catalog can prove a failure.
        trial.apply(catalog.all()).forEach((definition, lastReason) -> {
            String reason = firstReasons.getOrDefault(definition.id(), lastReason);
            if (affected.contains(definition) && definition.type() != DbObject.COMMENT) {
                throw refused("the " + definition + " would not load when the database is opened again. " + reason
                        + " Change or drop it first, or define it in another way.");
            }
        });
        return refreshed;
    }

    /** Returns whether the definition loads in any case, or did not load before. */
    private boolean needsNoTrial(Definition definition) {
        boolean loadsOnStandIn = definition.name() == null || definition.type() == DbObject.SYNONYM;
        return definition.isForced()
                || definition.type() == DbObject.SETTING
                || unloaded.stream()
                        .map(UnloadedDefinition::definition)
                        .anyMatch(each ->
                                each.id() == definition.id() || (loadsOnStandIn && definition.mentions(each.name())));
    }

    /**
     * New definitions cannot form a cycle or outdate another one. So they load if H2 can parse them, and if they use only stored
     * objects that run no code. This saves the trial for most statements of a migration.
     */
    private boolean isSimple(Definition added, Database live) {
        for (Name name : added.references()) {
            List<Definition> used = catalog.named(name);
            if (name.schema() != null && (used.isEmpty() || used.stream().anyMatch(this::needsNoTrial))) {
                return false;
            }
        }
        SessionLocal parser = live.getSystemSession();
        parser.lock();
        // The text of a primary key's index needs this mode, which H2 has while it loads a catalog.
        parser.setQuirksMode(true);
        try {
            parser.prepare(added.sql());
            return true;
        } catch (DbException e) {
            return false;
        } finally {
            parser.setQuirksMode(false);
            parser.unlock();
        }
    }

    /** Other processes may load the definition, and this one cannot try what becomes of it. */
    private void checkNotHarmed(UnloadedDefinition each) {
        Definition definition = each.definition();
        Name name = definition.name();
        for (Definition next : written) {
            if (name != null && next.type() == definition.type() && name.equals(next.name())) {
                throw refused("the name " + name + " is taken. " + each.message());
            }
        }
        for (Definition before : former) {
            if (before.id() != definition.id() && definition.mentions(before.name()) && losesName(before, definition)) {
                throw refused("the " + definition + " needs the " + before + ". " + each.message());
            }
        }
    }

    private boolean losesName(Definition before, Definition user) {
        Definition after = catalog.successorOf(before);
        if (after == null) {
            // A column may have the name of a dropped user or schema, and a constraint that of its table.
            return before.isInSchema()
                    ? before.owner() == null
                    : before.type() == DbObject.SCHEMA && usesSchema(user, before);
        }
        List<String> lost = before.columns();
        lost.removeAll(after.columns());
        return lost.stream().anyMatch(column -> user.mentions(new Name(null, column)));
    }

    private static boolean usesSchema(Definition user, Definition schema) {
        Name name = schema.name();
        return name != null
                && user.mentions().stream()
                        .anyMatch(each -> name.folded().name().equals(each.schema()));
    }

    /** Returns the definition with the present names of its dependencies. */
    private Definition refresh(Definition stale, Database live) {
        if (stale.type() != DbObject.SYNONYM && stale.type() != DbObject.COMMENT) {
            return objects(live)
                    .filter(object -> object.getId() == stale.id())
                    .findFirst()
                    .map(object -> presentText(object, stale))
                    .orElse(stale);
        }
        // These objects of H2 keep the name, and no reference.
        Definition fresh = stale;
        for (Definition before : former) {
            Definition after = catalog.get(before.id());
            Name from = before.name();
            Name to = after == null || after.type() != before.type() ? null : after.name();
            fresh = from == null || to == null ? fresh : fresh.renamed(from, to);
        }
        return fresh;
    }

    private Definition presentText(DbObject object, Definition stale) {
        // A dropped object has no name that H2 could write.
        boolean usesDropped = former.stream()
                .anyMatch(before -> before.owner() == null
                        && before.isInSchema()
                        && catalog.get(before.id()) == null
                        && stale.mentions(before.name()));
        return usesDropped ? stale : new Definition(stale.id(), stale.type(), object.getCreateSQLForMeta());
    }

    private static Stream<DbObject> objects(Database database) {
        List<DbObject> objects = new ArrayList<>(database.getAllRights());
        for (Schema schema : database.getAllSchemasNoMeta()) {
            objects.add(schema);
            objects.addAll(schema.getAll(null));
        }
        return objects.stream();
    }

    private static KeySpaceException refused(String reason) {
        return new KeySpaceException(FailureKind.REFUSED, "The statement was undone, because " + reason);
    }
}
