package org.flotilladb.engine.factory;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.internal.codec.KeyBytes;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.StoredUser;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.security.SHA256;

/**
 * The users of a database at one version of its catalog. Servers check logins with it. They read the rows of the catalog only, and run no
 * SQL. Immutable.
 */
public final class DatabaseUsers {
    private static final long LOCK_TIMEOUT_MS = 2000;

    private final long database;
    private final byte[] version;
    private final Map<String, StoredUser> users;

    /** A user of a database. */
    public final class User {
        private final StoredUser stored;

        private User(StoredUser stored) {
            this.stored = stored;
        }

        public boolean isAdmin() {
            return stored.isAdmin();
        }

        /** @param passwordHash see {@link #passwordHash} */
        public boolean hasPassword(byte[] passwordHash) {
            return stored.hasPassword(passwordHash) && !stored.isWithoutPassword();
        }

        /** Returns the SCRAM verifier of the current password as text; null if none is stored. */
        public String verifier(KeySpace keySpace) {
            KeyTransaction reader = begin(keySpace);
            try {
                byte[] value = reader.get(CatalogKeys.loginVerifier(database, stored.name()));
                int length = stored.hash().length;
                boolean current = value != null
                        && value.length > length
                        && Arrays.equals(Arrays.copyOf(value, length), stored.hash());
                return current ? new String(value, length, value.length - length, StandardCharsets.UTF_8) : null;
            } finally {
                reader.rollback();
            }
        }

        /** Stores the SCRAM verifier of the current password. It is void as soon as the password changes. */
        public void storeVerifier(KeySpace keySpace, String verifier) {
            KeyTransaction writer = begin(keySpace);
            try {
                byte[] text = verifier.getBytes(StandardCharsets.UTF_8);
                byte[] value = Arrays.copyOf(stored.hash(), stored.hash().length + text.length);
                System.arraycopy(text, 0, value, stored.hash().length, text.length);
                writer.put(CatalogKeys.loginVerifier(database, stored.name()), value);
                writer.commit();
            } finally {
                writer.rollback();
            }
        }
    }

    private DatabaseUsers(long database, byte[] version, Map<String, StoredUser> users) {
        this.database = database;
        this.version = version;
        this.users = users;
    }

    /** H2's hash of a user name and a password. */
    public static byte[] passwordHash(String user, String password) {
        return SHA256.getKeyPasswordHash(user, password.toCharArray());
    }

    /**
     * Reads the users of a database.
     *
     * @param known the result of an earlier call, which is returned if the catalog has not changed; or null
     * @return null if the database does not exist
     */
    public static DatabaseUsers read(KeySpace keySpace, String name, DatabaseUsers known) {
        KeyTransaction reader = begin(keySpace);
        try {
            byte[] number = reader.get(CatalogKeys.databaseByName(name));
            if (number == null) {
                return null;
            }
            long database = StoredNumber.of(number);
            byte[] version = reader.get(CatalogKeys.catalogVersion(database));
            if (known != null && known.database == database && Arrays.equals(known.version, version)) {
                return known;
            }
            Map<String, StoredUser> users = new TreeMap<>();
            byte[] prefix = CatalogKeys.catalogRows(database);
            KeyCursor rows = reader.scan(prefix, KeyBytes.after(prefix), false, 0);
            while (rows.next()) {
                StoredUser user = StoredUser.of(new CatalogRow(rows.value()));
                if (user != null) {
                    users.put(user.name(), user);
                }
            }
            return new DatabaseUsers(database, version, users);
        } finally {
            reader.rollback();
        }
    }

    private static KeyTransaction begin(KeySpace keySpace) {
        return keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, LOCK_TIMEOUT_MS));
    }

    /** Returns the user, or null. */
    public User find(String name) {
        StoredUser user = users.get(name);
        return user == null ? null : new User(user);
    }

    /** Whether the catalog contains a user. It contains none while the first connection creates the database. */
    public boolean isEmpty() {
        return users.isEmpty();
    }

    /** The prefixes of all keys of the database. */
    public List<byte[]> keyPrefixes() {
        return CatalogKeys.all(database);
    }

    /** The prefix of the keys that map names to databases, which every client reads. */
    public static byte[] databaseNames() {
        return CatalogKeys.databaseNames();
    }
}
