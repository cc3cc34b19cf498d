package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.catalog.CatalogUsers;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.MirrorVersion;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.h2.StoredUser;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.h2.security.SHA256;
import org.h2.util.MathUtils;
import org.h2.util.StringUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the logins of one database against the newest catalog, which the mirrors of this process may not show yet. It accepts the users of
 * the database and the administrators of the database main. H2 needs a user in the catalog, for example as the owner of a schema. So such an
 * administrator receives an account that {@link StoredUser#isOfCluster}. Safe for many threads.
 */
final class DatabaseLogins {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseLogins.class);

    /** The common name in the certificates of nodes, which have all rights. */
    private static final String NODE = "NODE";

    private static final String INITIAL_ADMIN = "SA";

    private static final int HASH_BYTES = 32;

    private final FlotillaDatabase database;
    /** For administrators of this database, the last epoch of the catalogs at which their accounts were no copies. */
    private final Map<String, Long> ownAtEpoch = new ConcurrentHashMap<>();

    private volatile CatalogUsers own = CatalogUsers.NONE;
    private volatile CatalogUsers ofMain = CatalogUsers.NONE;

    DatabaseLogins(FlotillaDatabase database) {
        this.database = database;
    }

    /**
     * @param name in upper case
     * @param hash H2's hash of the name and the password; null if the nodes have verified a certificate of this user
     */
    SessionUser admit(String name, byte[] hash) throws SQLException {
        boolean isAnonymous = name.isEmpty() && Arrays.equals(hash, SHA256.getKeyPasswordHash("", new char[0]));
        CatalogUsers users = read();
        boolean isNew = users.byName().isEmpty();
        if (isNew) {
            // The certificate of a node needs no account, and must not take the place of the administrator.
            boolean isNode = hash == null && name.equals(NODE);
            createFirstUser(isNode ? INITIAL_ADMIN : name, isAnonymous ? new byte[0] : hash);
            users = read();
        }
        StoredUser account = users.byName().get(name);
        boolean fits = account != null
                && (hash == null || account.hasPassword(hash) || (isAnonymous && account.isWithoutPassword()));
        if (fits && !account.isOfCluster()) {
            SessionUser user = admitted(name, name, users);
            if (account.isAdmin() && (hash != null || isNew) && !database.name().equals(DatabaseDirectory.MAIN)) {
                markIfOfCluster(user, hash);
            }
            return user;
        }
        if (account == null && hash == null && name.equals(NODE)) {
            return asAdministrator(name, users);
        }
        CatalogUsers main = readMain();
        // A backup may have taken the account to a directory or cluster without administrators.
        boolean isAlone =
                main != null && main.byName().keySet().stream().noneMatch(each -> main.isAdministrator(each, null));
        boolean isValidCopy = fits && main != null && (isAlone || main.admitsAdministrator(name, hash));
        if (!isValidCopy && !(main != null && main.isAdministrator(name, hash))) {
            throw rejected();
        }
        if (account == null) {
            run(
                    asAdministrator(name, users),
                    "CREATE USER IF NOT EXISTS " + StringUtils.quoteIdentifier(name) + " "
                            + StoredUser.clusterPassword(randomHash()) + " ADMIN");
            users = read();
        }
        return admitted(name, name, users);
    }

    /** Admits an account without a proof, for work that the user has begun earlier. */
    SessionUser resume(String account) throws SQLException {
        return admitted(account, account, read());
    }

    /** Throws if the account of a session was dropped, also if another one has its name now. */
    void checkNotDropped(SessionUser user) throws SQLException {
        byte[] key = CatalogKeys.userDrops(database.id(), user.account());
        try {
            if (StoredNumber.of(database.transactions().read(reader -> reader.get(key))) > user.drops()) {
                throw AuthenticatedUsers.dropped(user.account()).getSQLException();
            }
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    /** Throws if the database or the account was dropped. Needs no request while the catalog is unchanged. */
    void check(SessionUser user) throws SQLException {
        if (read(database.keySpace().catalogEpoch(false)).drops(user.account()) > user.drops()) {
            throw AuthenticatedUsers.dropped(user.account()).getSQLException();
        }
    }

    void checkAdministrator(SessionUser user) throws SQLException {
        CatalogUsers users = read();
        if (users.drops(user.account()) > user.drops()) {
            throw AuthenticatedUsers.dropped(user.account()).getSQLException();
        }
        if (!users.admitsAdministrator(user.account(), null)) {
            throw new SQLException(
                    "Only an administrator can read the past, because it may have other tables and rights.",
                    "90040",
                    ErrorCode.ADMIN_RIGHTS_REQUIRED);
        }
    }

    /** Costs only a timestamp while the catalog is unchanged. */
    private CatalogUsers read() throws SQLException {
        return read(database.keySpace().catalogEpoch(true));
    }

    private CatalogUsers read(long epoch) throws SQLException {
        CatalogUsers known = own;
        MirrorVersion mirror = database.knownMirror() instanceof CatalogMirror shared ? shared.catalogVersion() : null;
        CatalogUsers users = database.transactions().read(reader -> {
            boolean isCurrent = mirror != null
                    && !known.byName().isEmpty()
                    && mirror.isCurrent(reader, epoch)
                    && mirror.number() == known.version();
            return isCurrent ? known : CatalogUsers.read(reader, database.name(), known);
        });
        if (users.database() != database.id()) {
            throw database.replaced();
        }
        own = users;
        return users;
    }

    /** Returns null if the nodes know this process as a user of another database. */
    private CatalogUsers readMain() {
        try {
            CatalogUsers main =
                    database.transactions().read(reader -> CatalogUsers.read(reader, DatabaseDirectory.MAIN, ofMain));
            ofMain = main;
            return main;
        } catch (KeySpaceException e) {
            if (e.kind() != FailureKind.REFUSED) {
                throw e;
            }
            return null;
        }
    }

    /** H2 creates the user when it opens the first mirror. Another process may be faster. */
    private void createFirstUser(String name, byte[] hash) throws SQLException {
        byte[] firstHash = hash == null ? randomHash() : hash;
        String first = StringUtils.convertBytesToHex(firstHash);
        try {
            database.mirrors().shared(new SessionUser(name, name, 0, first));
        } catch (SQLException e) {
            if (SqlErrorConverter.kind(e) != FailureKind.CLOSED
                    || read().byName().isEmpty()) {
                throw e;
            }
        }
        if (hash == null && name.equals(INITIAL_ADMIN) && database.name().equals(DatabaseDirectory.MAIN)) {
            CatalogUsers users = read();
            StoredUser created = users.byName().get(name);
            if (created != null && created.hasPassword(firstHash)) {
                run(admitted(name, name, users), "ALTER USER " + INITIAL_ADMIN + " SET " + StoredUser.unsetPassword());
            }
        }
    }

    /**
     * An account with the name and the password of an administrator of main is a copy, which must not outlast a change there. It keeps the
     * password for a restore, see {@link #admit}.
     */
    private void markIfOfCluster(SessionUser user, byte[] hash) {
        Long epoch = database.keySpace().catalogEpoch(false);
        if (epoch.equals(ownAtEpoch.get(user.name()))) {
            return;
        }
        CatalogUsers main = readMain();
        if (main == null || !main.admitsAdministrator(user.name(), hash)) {
            ownAtEpoch.put(user.name(), epoch);
            return;
        }
        try {
            run(
                    user,
                    "ALTER USER " + StringUtils.quoteIdentifier(user.name()) + " SET "
                            + StoredUser.clusterPassword(hash == null ? randomHash() : hash));
        } catch (SQLException e) {
            // A full disk must not prevent the login. The next one tries again.
            LOG.warn("The user {} of {} keeps a password of its own: {}", user, database.name(), e.getMessage());
        }
    }

    private SessionUser asAdministrator(String name, CatalogUsers users) throws SQLException {
        String account = users.anyAdministrator();
        if (account == null) {
            throw rejected();
        }
        return admitted(name, account, users);
    }

    private SessionUser admitted(String name, String account, CatalogUsers users) throws SQLException {
        if (!users.byName().containsKey(account)) {
            throw rejected();
        }
        database.mirrors().expect(users.version());
        return new SessionUser(name, account, users.drops(account), "");
    }

    private void run(SessionUser user, String sql) throws SQLException {
        SqlSession session = database.openSession(user, Map.of());
        try {
            session.execute(sql, connection -> {
                try (Statement statement = connection.createStatement()) {
                    return statement.execute(sql);
                }
            });
        } finally {
            session.close();
        }
    }

    /** A hash that no password has. */
    private static byte[] randomHash() {
        return MathUtils.secureRandomBytes(HASH_BYTES);
    }

    private static SQLException rejected() {
        return DbException.get(ErrorCode.WRONG_USER_OR_PASSWORD).getSQLException();
    }
}
