package org.flotilladb.engine.internal.feature.backup;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.definition.Definition;
import org.flotilladb.engine.internal.definition.MissingClass;
import org.flotilladb.engine.internal.h2.StoredUser;
import org.h2.engine.DbObject;
import org.h2.security.SHA256;

/** What a restore must know about the catalogs of the backup and of the target. It reads their rows and runs no SQL. Used by one thread. */
final class CatalogSummary {

    private final List<StoredUser> administrators = new ArrayList<>();
    private final List<MissingClass> missingClasses = new ArrayList<>();
    private long users;
    private long objects;

    void add(byte[] catalogRow) {
        CatalogRow row = new CatalogRow(catalogRow);
        if (row.type() == DbObject.USER) {
            StoredUser user = StoredUser.of(row);
            // The logins of further administrators of the cluster create their accounts.
            users += users > 0 && user != null && user.isOfCluster() ? 0 : 1;
            if (user != null && user.isAdmin()) {
                administrators.add(user);
            }
        } else if (row.type() != DbObject.SETTING) {
            objects++;
            missingClasses.addAll(MissingClass.among(List.of(new Definition(0, row.type(), row.sql()))));
        }
    }

    List<MissingClass> missingClasses() {
        return missingClasses;
    }

    /** Whether the catalog has only what the first connection creates. */
    boolean isEmpty() {
        return objects == 0 && users <= 1;
    }

    boolean hasAdministrator(String name) {
        return administrators.stream().anyMatch(user -> user.name().equals(name));
    }

    /** Whether this is the login of an administrator. Every login creates the administrator of a database without users. */
    boolean acceptsAdministrator(String name, String password) {
        byte[] hash = SHA256.getKeyPasswordHash(name, password.toCharArray());
        return users == 0
                || administrators.stream()
                        .filter(user -> user.name().equals(name))
                        .anyMatch(user -> user.isWithoutPassword() ? password.isEmpty() : user.hasPassword(hash));
    }
}
