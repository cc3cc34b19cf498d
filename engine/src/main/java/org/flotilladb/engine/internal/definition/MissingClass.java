package org.flotilladb.engine.internal.definition;

import java.util.Collection;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2ClassNames;

/**
 * A trigger, alias or aggregate whose Java class this process lacks. H2 loads its definition nevertheless, and only a use fails. The
 * database is not damaged: another process may have the class.
 */
public record MissingClass(Definition definition, String className) {
    /** Runs no code of the classes, because a restore does not trust its catalog. */
    public static List<MissingClass> among(Collection<Definition> definitions) {
        return definitions.stream()
                .<MissingClass>mapMulti((definition, found) -> {
                    String name = definition.className();
                    if (name != null && !H2ClassNames.isPresent(name)) {
                        found.accept(new MissingClass(definition, name));
                    }
                })
                .toList();
    }

    public String message() {
        return "The " + definition + " needs the class " + className
                + ", which this process lacks: add it to the class path of each process that uses the definition.";
    }
}
