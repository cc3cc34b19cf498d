package org.flotilladb.engine.factory;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.flotilladb.engine.DatabaseImage;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.internal.DatabaseOpener;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.feature.backup.CopiedKeys;
import org.flotilladb.engine.keyspace.KeySpace;

/** Opens the databases of a key space. The driver and the server call it. Safe for many threads. */
public final class SqlDatabases {
    private SqlDatabases() {}

    /**
     * Opens a database, and creates it if it does not exist.
     *
     * @param settings settings for H2 ({@code MODE}, {@code SCHEMA}, ...), with keys in upper case. With {@code
     *     IFEXISTS=TRUE} the database is not created
     */
    public static SqlDatabase open(KeySpace keySpace, String name, Map<String, String> settings) throws SQLException {
        return DatabaseOpener.open(keySpace, name, settings);
    }

    /** Announces a call of {@link #open}, whose first preparations then run next to the start of the key space. */
    public static void preload() {
        DatabaseOpener.preload();
    }

    /** Copies a database. A closed one has given back the values of sequences that it has not used. */
    public static DatabaseImage image(KeySpace keySpace, String name) {
        return CopiedKeys.of(keySpace, name);
    }

    /** Returns a value of AS_OF that names the same moment later, too. */
    public static String fixedMoment(String moment) throws SQLException {
        return Moments.fixed(moment, System.currentTimeMillis());
    }

    /** Returns the names of all databases of a key space, the oldest first. */
    public static List<String> names(KeySpace keySpace) throws SQLException {
        return DatabaseOpener.names(keySpace);
    }
}
