package org.flotilladb.engine.factory;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.CatalogUsers;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.h2.StoredUser;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.flotilladb.engine.keyspace.TransactionMode;
import org.h2.security.SHA256;

/**
 * The users of a database at one version of its catalog. Servers check logins with it. They read the rows of the catalog only, and run no
 * SQL. Immutable.
 */
public final class DatabaseUsers {
    /** The database whose administrators administer the cluster. */
    public static final String MAIN = DatabaseDirectory.MAIN;

    /** The user that creates {@link #MAIN} in a cluster with certificates or an initial password. */
    public static final String INITIAL_ADMIN = "SA";

    /** The environment variable with the first password of {@link #INITIAL_ADMIN}. */
    public static final String PASSWORD_VARIABLE = "FLOTILLA_ADMIN_PASSWORD";

    private static final long LOCK_TIMEOUT_MS = 2000;
    private static final int SECRET_BYTES = 32;

    private final CatalogUsers users;

    /** A user of a database. */
    public final class User {
        private final StoredUser stored;

        private User(StoredUser stored) {
            this.stored = stored;
        }

        public boolean isAdmin() {
            return stored.isAdmin();
        }

        /** Whether a certificate or an application has created this initial administrator, which has had no password since. */
        public boolean awaitsPassword() {
            return stored.awaitsPassword();
        }

        /** Returns how often an earlier user with this name was dropped. */
        public long drops() {
            return users.drops(stored.name());
        }

        /** @param passwordHash see {@link #passwordHash} */
        public boolean hasPassword(byte[] passwordHash) {
            return stored.hasPassword(passwordHash) && !stored.isWithoutPassword();
        }

        /** Whether the user has no password, or an empty one. */
        public boolean isWithoutPassword() {
            return stored.isWithoutPassword();
        }

        public byte[] salt() {
            return stored.salt().clone();
        }

        /** See {@link #saltedHash(byte[], byte[])}. */
        public byte[] storedHash() {
            return stored.hash().clone();
        }

        /** Returns the SCRAM verifier of the current password as text; null if none is stored. */
        public String verifier(KeySpace keySpace) {
            KeyTransaction reader = begin(keySpace);
            try {
                byte[] value = reader.get(CatalogKeys.loginVerifier(users.database(), stored.name()));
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
                // An administrator must be able to log in on a full disk.
                writer.makesRoom();
                writer.put(CatalogKeys.loginVerifier(users.database(), stored.name()), value);
                writer.commit();
            } catch (KeySpaceException e) {
                // Another node may store a verifier at the same time. If not, the next login sends one.
                if (e.kind() != FailureKind.CONFLICT) {
                    throw e;
                }
            } finally {
                writer.rollback();
            }
        }
    }

    private DatabaseUsers(CatalogUsers users) {
        this.users = users;
    }

    /** H2's hash of a user name and a password. */
    public static byte[] passwordHash(String user, String password) {
        return SHA256.getKeyPasswordHash(user, password.toCharArray());
    }

    /** What the catalog stores of a {@link #passwordHash}. */
    public static byte[] saltedHash(byte[] passwordHash, byte[] salt) {
        return SHA256.getHashWithSalt(passwordHash, salt);
    }

    /**
     * Reads the users of a database.
     *
     * @param known the result of an earlier call, which saves reading a catalog that has not changed; or null
     * @return no users if the database does not exist
     */
    public static DatabaseUsers read(KeySpace keySpace, String name, DatabaseUsers known) {
        KeyTransaction reader = begin(keySpace);
        try {
            return new DatabaseUsers(CatalogUsers.read(reader, name, known == null ? CatalogUsers.NONE : known.users));
        } finally {
            reader.rollback();
        }
    }

    /** Returns the secret that all nodes share for logins. The first call creates it, also on a full disk. */
    public static byte[] loginSecret(KeySpace keySpace) {
        byte[][] secret = new byte[1][];
        new AutonomousTransactions(keySpace).run(transaction -> {
            secret[0] = transaction.get(CatalogKeys.loginSecret());
            if (secret[0] == null) {
                secret[0] = new byte[SECRET_BYTES];
                new SecureRandom().nextBytes(secret[0]);
                transaction.makesRoom();
                transaction.put(CatalogKeys.loginSecret(), secret[0]);
            }
            return 0;
        });
        return secret[0];
    }

    private static KeyTransaction begin(KeySpace keySpace) {
        return keySpace.begin(new TransactionMode(TransactionMode.Isolation.SNAPSHOT, false, LOCK_TIMEOUT_MS));
    }

    /** Whether the only administrator is the user without a name, who cannot log in at a node. */
    boolean lacksNamedAdministrator() {
        return !isEmpty()
                && users.byName().values().stream()
                        .noneMatch(user -> user.isAdmin() && !user.name().isEmpty());
    }

    /** Whether a client without a password can become an administrator. */
    public boolean hasAdministratorWithoutPassword() {
        return users.byName().values().stream().anyMatch(user -> user.isAdmin() && user.isWithoutPassword());
    }

    /** Returns the user, or null. The accounts of administrators of the cluster have their credentials in {@link #MAIN} only. */
    public User find(String name) {
        StoredUser user = users.byName().get(name);
        return user == null || user.isOfCluster() ? null : new User(user);
    }

    /** Whether the catalog contains a user. It contains none while the first connection creates the database. */
    public boolean isEmpty() {
        return users.byName().isEmpty();
    }

    /** The number of the database, which no later database with its name has. */
    public long number() {
        return users.database();
    }

    /** The prefixes of all keys of the database. */
    public List<byte[]> keyPrefixes() {
        return CatalogKeys.all(users.database());
    }

    /** The prefix of the keys that map names to databases, which every client reads. */
    public static byte[] databaseNames() {
        return CatalogKeys.databaseNames();
    }
}
