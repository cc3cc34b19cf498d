package org.flotilladb.engine.backup;

import org.flotilladb.engine.keyspace.KeySpace;

/**
 * The database that a restore creates.
 *
 * @param user in upper case. If the database exists, this must be its administrator, unless the nodes check the login
 * @param administersCluster whether the administrators of this database administer the cluster. The user must then be one of them in the
 *     backup, too. Otherwise the restore would lock the user out
 */
public record RestoreTarget(
        KeySpace keySpace, String database, String user, String password, boolean administersCluster) {

    @Override
    public String toString() {
        return database;
    }
}
