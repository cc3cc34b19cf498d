package org.flotilladb.engine.internal;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.internal.alter.OnlineChanges;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.feature.backup.SessionBackups;
import org.flotilladb.engine.internal.feature.batch.BatchScheduler;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.flotilladb.engine.internal.session.FlotillaSession;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** Opens SQL databases, and lists those of a key space. */
public final class DatabaseOpener {
    private static final String MAX_OPEN_TRANSACTIONS = "65535";

    static {
        // H2 reads these properties once, when its classes are loaded, so they must be set first.
        setDefault("h2.maxOpenTransactions", MAX_OPEN_TRANSACTIONS);
        setDefault("h2.objectCache", "false");
    }

    private DatabaseOpener() {}

    private static void setDefault(String property, String value) {
        if (System.getProperty(property) == null) {
            System.setProperty(property, value);
        }
    }

    /** Starts to load the classes of H2 in the background. */
    public static void preload() {
        H2Preloader.start();
    }

    /** The names of all databases of a key space, the oldest first. */
    public static List<String> names(KeySpace keySpace) throws SQLException {
        H2Preloader.await();
        try {
            return new DatabaseDirectory(keySpace).names();
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    public static SqlDatabase open(KeySpace keySpace, String name, Map<String, String> settings) throws SQLException {
        H2Preloader.await();
        Map<String, String> rest = new TreeMap<>(settings);
        String ifExists = rest.remove("IFEXISTS");
        FlotillaDatabase database = new FlotillaDatabase(
                keySpace,
                name,
                rest,
                "TRUE".equalsIgnoreCase(ifExists),
                (opened, user, given) -> new FlotillaSession(opened, user, given, SessionBackups::new));
        database.jobs().continueSchemaChangesWith(job -> OnlineChanges.continueJob(database, job));
        database.jobs().lookForBatchesWith(new BatchScheduler(database)::look);
        return database;
    }
}
