package org.flotilladb.engine.internal.definition;

import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.message.DbException;

/**
 * A definition that this process cannot load.
 *
 * @param reason what is missing, in whole sentences
 * @param dropSql the statement that removes the definition
 */
public record UnloadedDefinition(Definition definition, String reason, String dropSql) {
    public String message() {
        return "This process cannot load the " + definition + ". " + reason
                + " Provide what is missing and open the database again, or remove the definition: " + dropSql;
    }

    public DbException error() {
        return SqlErrorConverter.convert(new KeySpaceException(FailureKind.REFUSED, message()));
    }
}
