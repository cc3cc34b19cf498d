package org.flotilladb.server.node.access;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.flotilladb.driver.keyspace.KeyScope;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.server.node.access.UserRights.Grant;
import org.flotilladb.server.node.access.UserRights.Level;
import org.jspecify.annotations.Nullable;

/** Reads the accounts of a user and their rights from the catalogs. Used by one thread, except where stated. */
final class UserAccounts {

    private static final int MAX_KNOWN = 64;

    /**
     * An account to which a client may log in.
     *
     * @param user null for the initial administrator
     * @param home the number of the database that has the user
     */
    record Account(DatabaseUsers.@Nullable User user, long home, Grant grant) {

        boolean awaitsPassword() {
            return user != null && user.awaitsPassword() && grant.level() == Level.CLUSTER;
        }

        long drops() {
            return user == null ? 0 : user.drops();
        }

        /**
         * Whether this is what an earlier account has become. Main cannot be dropped, so only the restore of an administrator gives it
         * another number. That restore still needs its login afterwards.
         */
        boolean continues(Account earlier) {
            boolean staysAdministrator = earlier.grant.level() == Level.CLUSTER && grant.level() == Level.CLUSTER;
            return drops() == earlier.drops() && (staysAdministrator || (earlier.user != null && home == earlier.home));
        }
    }

    private final Supplier<KeySpace> keySpace;

    /** Saves reading a catalog that has not changed. */
    private final Map<String, DatabaseUsers> known = new LinkedHashMap<>();

    private boolean hasMain;
    private volatile String exception = "";

    UserAccounts(Supplier<KeySpace> keySpace) {
        this.keySpace = keySpace;
    }

    /** An administrator of the cluster and a user of the database may have the same name. The administrator comes first. */
    List<Account> find(String database, String user) {
        DatabaseUsers main = read(DatabaseUsers.MAIN);
        hasMain = !main.isEmpty();
        boolean isMain = database.equals(DatabaseUsers.MAIN);
        DatabaseUsers own = isMain ? main : read(database);
        exception = hasMain || !own.isEmpty() ? findException() : "";
        List<Account> found = new ArrayList<>();
        DatabaseUsers.User admin = main.find(user);
        if (admin == null ? !hasMain && user.equals(DatabaseUsers.INITIAL_ADMIN) : admin.isAdmin()) {
            found.add(new Account(admin, main.number(), new Grant(Level.CLUSTER, KeyScope.ALL)));
        }
        DatabaseUsers.User local = own.find(user);
        if (local != null && (!isMain || found.isEmpty())) {
            Level level = local.isAdmin() || !exception.isEmpty() ? Level.KEYS_OF_DATABASE : Level.SESSIONS;
            found.add(new Account(local, own.number(), new Grant(level, KeyScope.of(database, own))));
        }
        return found;
    }

    /** As of the last call of {@link #find}. */
    boolean hasMain() {
        return hasMain;
    }

    /** Why all users had the keys of their database at the last call of {@link #find}; or an empty text. Any thread. */
    String exception() {
        return exception;
    }

    private String findException() {
        String consequence = "so a changed client of any user can read and write its whole database.";
        if (ClusterSettings.ALLOW_JAVA.isOn(keySpace.get())) {
            return "With allow_java, SQL runs in the clients, " + consequence;
        }
        return ClusterSettings.ENFORCE_RIGHTS.isOn(keySpace.get())
                ? ""
                : "The nodes do not enforce rights on tables, " + consequence
                        + " When all clients have this release: ./flotilla cluster HOST:PORT set enforce_rights true";
    }

    private DatabaseUsers read(String database) {
        DatabaseUsers users = DatabaseUsers.read(keySpace.get(), database, known.remove(database));
        known.put(database, users);
        if (known.size() > MAX_KNOWN) {
            known.remove(known.keySet().iterator().next());
        }
        return users;
    }
}
