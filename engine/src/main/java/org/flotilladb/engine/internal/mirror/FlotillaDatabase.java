package org.flotilladb.engine.internal.mirror;

import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.MovableSession;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.internal.activity.DatabaseActivity;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.catalog.RowNumbers;
import org.flotilladb.engine.internal.catalog.TableResources;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.guard.FeatureGuard;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.job.JobRegistry;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.sequence.OrderedValues;
import org.flotilladb.engine.keyspace.ConflictBackoff;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;
import org.h2.engine.Setting;
import org.h2.message.DbException;
import org.h2.security.SHA256;
import org.h2.util.StringUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A database that is open in this process. It opens sessions, and has what all mirrors of its catalog share.
 * Safe for many threads.
 */
public final class FlotillaDatabase implements SqlDatabase {
    private static final Logger LOG = LoggerFactory.getLogger(FlotillaDatabase.class);
    private static final int MAX_OPEN_ATTEMPTS = 50;

    /** Opens a session of a user. */
    public interface SessionFactory {
        MovableSession open(FlotillaDatabase database, SessionUser user, Map<String, String> settings)
                throws SQLException;
    }

    private final FlotillaDatabase present;
    private final long pastTs;
    private final PastDatabases past = new PastDatabases(this);
    private final AutonomousTransactions transactions;
    private final String name;
    private final Map<String, String> urlSettings;
    private final SessionFactory sessionFactory;
    private final long id;
    private final TableStatistics statistics = new TableStatistics(this);
    private final DatabaseLogins logins = new DatabaseLogins(this);
    private final TableResources tableResources;
    private final FeatureGuard guard;
    private final LobStorage lobs;
    private final JobRegistry jobs;
    private final DatabaseActivity activity;
    private final OrderedValues orderedValues;
    private final DatabaseMirrors mirrors = new DatabaseMirrors(this);

    /** The sequences from which functions or triggers have taken values. */
    private final Set<Integer> sequencesOfUserCode = ConcurrentHashMap.newKeySet();

    /** The last known value of DB_CLOSE_DELAY in the catalog, or null. */
    private volatile Integer closeDelay;

    /** Those of the URL, and the recorded ones that it omits. */
    private volatile Map<String, String> settings;

    private volatile RecordedSettings recordedSettings;

    private volatile boolean replaced;

    /** @param ifExists whether to fail if the database does not exist, instead of creating it */
    public FlotillaDatabase(
            KeySpace keySpace,
            String name,
            Map<String, String> settings,
            boolean ifExists,
            SessionFactory sessionFactory)
            throws SQLException {
        this(keySpace, name, settings, ifExists, sessionFactory, null, 0);
    }

    private FlotillaDatabase(
            KeySpace keySpace,
            String name,
            Map<String, String> settings,
            boolean ifExists,
            SessionFactory sessionFactory,
            FlotillaDatabase present,
            long pastTs)
            throws SQLException {
        this.present = present == null ? this : present;
        this.pastTs = pastTs;
        this.transactions = new AutonomousTransactions(keySpace);
        this.guard = present == null ? new FeatureGuard(keySpace) : present.guard;
        this.name = name;
        this.sessionFactory = sessionFactory;
        try {
            this.id = transactions.run(transaction -> findOrCreate(transaction, name, ifExists));
            this.recordedSettings = readRecord();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
        if (id == 0) {
            throw DbException.get(ErrorCode.DATABASE_NOT_FOUND_WITH_IF_EXISTS_1, name)
                    .getSQLException();
        }
        this.urlSettings = settings;
        this.settings = recordedSettings.completing(settings);
        this.tableResources = new TableResources(transactions, id, statistics.tables());
        this.orderedValues = new OrderedValues(transactions, id);
        this.jobs = new JobRegistry(transactions, id, System::nanoTime);
        this.activity = new DatabaseActivity(keySpace.instances(), id, !keySpace.isForWarmUp());
        RowNumbers lobIds = new RowNumbers(transactions, LobStorage.idKey(id), null);
        this.lobs = new LobStorage(
                id,
                work -> transactions.run(work::applyAsLong),
                transactions::reader,
                transactions::locker,
                lobIds::next);
        lobs.cleaner().later();
    }

    /** Returns the number of the database, or 0 if it does not exist and must not be created. */
    private static long findOrCreate(KeyTransaction transaction, String name, boolean ifExists) {
        byte[] key = CatalogKeys.databaseByName(name);
        byte[] known = transaction.get(key);
        if (known != null) {
            return StoredNumber.of(known);
        }
        if (transaction.get(CatalogKeys.restore(name)) != null) {
            throw DatabaseDirectory.unfinishedRestore(name);
        }
        if (ifExists) {
            return 0;
        }
        long next = DatabaseDirectory.takeNumberOfEmpty(transaction);
        // A node that waits for a restore recognizes this insert, and rejects it.
        transaction.insert(key, StoredNumber.toBytes(next));
        return next;
    }

    /** Called before a mirror loads this version of the catalog. */
    void checkNotReplaced(long version) throws SQLException {
        if (version == DatabaseDirectory.LAST_VERSION) {
            throw replaced();
        }
    }

    /** Notes that the name no longer belongs to this database, and returns the error for its sessions. */
    SQLException replaced() {
        replaced = true;
        return new SQLException(whyReplaced(), "08003", ErrorCode.DATABASE_IS_CLOSED);
    }

    private String whyReplaced() {
        return "The database " + name + " was dropped, or a restore has replaced it: open another connection.";
    }

    @Override
    public boolean isReplaced() {
        return replaced;
    }

    /** Also while it closes. */
    public boolean isClosed() {
        return mirrors.isClosed();
    }

    OrderedValues orderedValues() {
        return orderedValues;
    }

    public AutonomousTransactions transactions() {
        return transactions;
    }

    /** Returns the storage of the LOBs that are too large for their rows. */
    public LobStorage lobs() {
        return lobs;
    }

    /** Opens this database on another key space. The result shares nothing with this object. */
    public FlotillaDatabase openOn(KeySpace other, Map<String, String> otherSettings) throws SQLException {
        return new FlotillaDatabase(other, name, otherSettings, true, sessionFactory);
    }

    /** Opens a past state. Only the present decides whether its definitions may run Java code. */
    FlotillaDatabase openPast(KeySpace view, long timestamp) throws SQLException {
        FlotillaDatabase state = new FlotillaDatabase(view, name, settings, true, sessionFactory, this, timestamp);
        state.lobs.cleaner().close();
        return state;
    }

    /** This object, unless it is a past state. */
    public FlotillaDatabase present() {
        return present;
    }

    /** 0 unless this is a past state. */
    public long pastTs() {
        return pastTs;
    }

    public PastDatabases past() {
        return past;
    }

    /** Takes a fresh timestamp. */
    public Moments moments() {
        return new Moments(keySpace().history(), id);
    }

    /** Throws unless the user is an administrator in the newest catalog. */
    public void checkAdministrator(SessionUser user) throws SQLException {
        logins.checkAdministrator(user);
    }

    public DatabaseActivity activity() {
        return activity;
    }

    public JobRegistry jobs() {
        return jobs;
    }

    /** Returns the check of statements and catalog rows that could run Java code. */
    public FeatureGuard guard() {
        return guard;
    }

    public KeySpace keySpace() {
        return transactions.keySpace();
    }

    public long id() {
        return id;
    }

    @Override
    public String name() {
        return name;
    }

    public Map<String, String> settings() {
        return settings;
    }

    @Override
    public String conflictWith(Map<String, String> url) {
        CatalogMirror known = knownMirror();
        return known == null ? null : OpenSettings.conflict(url, settings, known.database());
    }

    /** Whether the value of a setting is not that of the URL, but of the record. */
    boolean isImplied(String setting) {
        return !urlSettings.containsKey(setting);
    }

    RecordedSettings recordedSettings() {
        return recordedSettings;
    }

    /** Called when this process records its own settings. */
    void records(RecordedSettings own) {
        recordedSettings = own;
    }

    public TableResources tableResources() {
        return tableResources;
    }

    /** Returns the statistics that H2's planner uses. */
    public TableStatistics statistics() {
        return statistics;
    }

    Set<Integer> sequencesOfUserCode() {
        return sequencesOfUserCode;
    }

    /** Returns the shared mirror, or null if no session has needed one so far. */
    public CatalogMirror knownMirror() {
        return mirrors.known();
    }

    public DatabaseMirrors mirrors() {
        return mirrors;
    }

    @Override
    public void keepStatistics() {
        statistics.keepUpToDate();
    }

    @Override
    public SqlSession connect(String user, char[] password, Map<String, String> sessionSettings) throws SQLException {
        String upper = StringUtils.toUpperEnglish(user == null ? "" : user);
        byte[] hash = SHA256.getKeyPasswordHash(upper, password == null ? new char[0] : password.clone());
        return connectByHash(upper, hash, sessionSettings);
    }

    @Override
    public MovableSession resume(byte[] login, Map<String, String> sessionSettings) throws SQLException {
        SessionUser user = SessionUser.of(login, id);
        if (user == null) {
            throw SqlErrorConverter.convert(new KeySpaceException(FailureKind.CLOSED, whyReplaced()))
                    .getSQLException();
        }
        logins.checkNotDropped(user);
        try {
            return openSession(user, sessionSettings);
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    /** Opens a session for the job of a user. */
    public SqlSession connectToAccount(String account) throws SQLException {
        return connectToAccount(account, Map.of());
    }

    public SqlSession connectToAccount(String account, Map<String, String> sessionSettings) throws SQLException {
        return openSession(logins.resume(account), sessionSettings);
    }

    /** The same, unless the user was dropped. {@code drops} is as in {@link SessionUser}. */
    public SqlSession connectToAccount(String account, long drops) throws SQLException {
        logins.checkNotDropped(new SessionUser(account, account, drops, ""));
        return connectToAccount(account);
    }

    @Override
    public MovableSession connectByHash(String user, byte[] passwordHash, Map<String, String> sessionSettings)
            throws SQLException {
        try {
            return openSession(logins.admit(StringUtils.toUpperEnglish(user), passwordHash), sessionSettings);
        } catch (DbException e) {
            throw e.getSQLException();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    MovableSession openSession(SessionUser user, Map<String, String> sessionSettings) throws SQLException {
        return sessionFactory.open(this, user, new TreeMap<>(sessionSettings));
    }

    /** See {@link SqlSession#checkLogin}. */
    public void checkLogin(SessionUser user) throws SQLException {
        logins.check(user);
    }

    /** Called before a session moves to another mirror. */
    public void checkNotDropped(SessionUser user) throws SQLException {
        logins.checkNotDropped(user);
    }

    /** Takes the settings that another process has recorded since this one has opened the empty database. */
    void adoptLateRecord(CatalogMirror retired) {
        RecordedSettings newest =
                retired.catalog().isEmpty() || !recordedSettings.isTranslated() ? readRecord() : recordedSettings;
        if (!newest.equals(recordedSettings)) {
            recordedSettings = newest;
            settings = newest.withoutNames().completing(settings);
        }
    }

    private RecordedSettings readRecord() {
        return RecordedSettings.of(transactions.read(reader -> reader.get(CatalogKeys.settings(id))));
    }

    CatalogMirror openFirstMirror(SessionUser user) throws SQLException {
        CatalogMirror first = openWithFittingCase(user);
        if (keySpace().isOfThisProcess() && IndexRebuild.runIfNeeded(first)) {
            first.close();
            return openMirror(user);
        }
        return first;
    }

    /** A database without a record gets names in lower case if some definitions need them and none suffers. */
    private CatalogMirror openWithFittingCase(SessionUser user) throws SQLException {
        CatalogMirror first = openMirror(user);
        Map<String, String> before = settings;
        Set<Integer> misfits = first.catalog().misfits();
        if (!misfits.isEmpty()
                && !RecordedSettings.LOWER_CASE.completing(before).equals(before)) {
            settings = RecordedSettings.LOWER_CASE.completing(before);
            CatalogMirror discarded = first;
            try {
                CatalogMirror other = openMirror(user);
                Set<Integer> left = other.catalog().misfits();
                if (left.size() < misfits.size() && misfits.containsAll(left)) {
                    first = other;
                    before = settings;
                } else {
                    discarded = other;
                }
            } finally {
                settings = before;
                discarded.close();
            }
        }
        first.catalog()
                .problems()
                .forEach(problem -> LOG.warn("Incomplete catalog of {}: {}", name, problem.message()));
        return first;
    }

    /**
     * Opens a mirror. Tries again if another process changes the catalog, or creates the database, at the same time.
     */
    CatalogMirror openMirror(SessionUser user) throws SQLException {
        statistics.load();
        jobs.lookForWork();
        Predicate<Exception> isTemporary =
                ConflictBackoff.after(FailureKind.CONFLICT, FailureKind.STALE_SCHEMA, FailureKind.LOCK_TIMEOUT);
        try {
            return ConflictBackoff.repeat(MAX_OPEN_ATTEMPTS, isTemporary, () -> CatalogMirror.open(this, user));
        } catch (SQLException e) {
            throw SqlErrorConverter.surfaced(e);
        }
    }

    @Override
    public Integer changedCloseDelay() {
        CatalogMirror known = knownMirror();
        Database shown = known == null ? null : known.database();
        Setting setting = shown == null ? null : shown.findSetting("DB_CLOSE_DELAY");
        Integer now = setting == null ? closeDelay : (Integer) setting.getIntValue();
        boolean changed = !Objects.equals(now, closeDelay);
        closeDelay = now;
        return changed ? now : null;
    }

    @Override
    public void close() {
        CatalogMirror last = mirrors.close();
        past.close();
        activity.close();
        lobs.cleaner().close();
        statistics.close();
        jobs.close();
        if (last != null) {
            if (last.complete() && last.retired()) {
                last.sequences().returnAll();
            }
            last.close();
            orderedValues.drainUsed();
        }
    }
}
