package org.flotilladb.engine.internal.catalog;

import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.StoredUser;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * The users of a database at one version of its catalog, from the rows of the catalog and without SQL. Immutable.
 *
 * @param database the number of the database; 0 if it does not exist
 * @param byName empty until the first connection has created the administrator
 * @param drops how often a user of each name was dropped
 */
public record CatalogUsers(long database, long version, Map<String, StoredUser> byName, Map<String, Long> drops) {
    /** The users of a database that does not exist. */
    public static final CatalogUsers NONE = new CatalogUsers(0, 0, Map.of(), Map.of());

    /** @param known the result of an earlier call, which is returned if the catalog has not changed; or {@link #NONE} */
    public static CatalogUsers read(KeyTransaction reader, String name, CatalogUsers known) {
        long database = StoredNumber.of(reader.get(CatalogKeys.databaseByName(name)));
        if (database == 0) {
            return NONE;
        }
        long version = StoredNumber.of(reader.get(CatalogKeys.catalogVersion(database)));
        if (known.database == database && known.version == version && !known.byName.isEmpty()) {
            return known;
        }
        if (known.database == database
                && !known.byName.isEmpty()
                && CatalogDifference.between(reader, database, known.version, version)
                        instanceof CatalogDifference difference
                && difference.isPlain()) {
            return new CatalogUsers(database, version, known.byName, known.drops);
        }
        Map<String, StoredUser> users = new LinkedHashMap<>();
        byte[] prefix = CatalogKeys.catalogRows(database);
        for (KeyCursor rows = reader.scan(prefix, KeyBytes.after(prefix), false, 0); rows.next(); ) {
            StoredUser user = StoredUser.of(new CatalogRow(rows.value()));
            if (user != null) {
                users.putIfAbsent(user.name(), user);
            }
        }
        Map<String, Long> drops = new HashMap<>();
        prefix = CatalogKeys.userDrops(database, "");
        for (KeyCursor counts = reader.scan(prefix, KeyBytes.after(prefix), false, 0); counts.next(); ) {
            byte[] key = counts.key();
            drops.put(
                    new String(key, prefix.length, key.length - prefix.length, StandardCharsets.UTF_8),
                    StoredNumber.of(counts.value()));
        }
        return new CatalogUsers(database, version, users, drops);
    }

    public long drops(String user) {
        return drops.getOrDefault(user, 0L);
    }

    /**
     * Whether this is an administrator with a password. One without would open all databases to every client.
     *
     * @param passwordHash H2's hash of the user name and the password; null to ask for the name only
     */
    public boolean isAdministrator(String name, byte[] passwordHash) {
        return admitsAdministrator(name, passwordHash) && !byName.get(name).isWithoutPassword();
    }

    /** Like {@link #isAdministrator}, but the password may be empty. */
    public boolean admitsAdministrator(String name, byte[] passwordHash) {
        StoredUser user = byName.get(name);
        return user != null && user.isAdmin() && (passwordHash == null || user.hasPassword(passwordHash));
    }

    /** Returns the name of an administrator, or null. */
    public String anyAdministrator() {
        return byName.values().stream()
                .filter(StoredUser::isAdmin)
                .map(StoredUser::name)
                .findFirst()
                .orElse(null);
    }
}
