package org.flotilladb.engine.factory;

import java.sql.SQLException;
import java.util.Locale;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.guard.FeatureGuard;
import org.flotilladb.engine.keyspace.KeySpace;

/**
 * The settings of a cluster that the key space stores, beside the names of databases. The Placement Driver has the other settings. Every client
 * with keys reads them, and the administrators of the cluster change them. Safe for many threads.
 */
public enum ClusterSettings {
    /** SQL may run Java code and access files in a protected cluster. */
    ALLOW_JAVA,
    /** Only the administrators of a database may read and write its keys. */
    ENFORCE_RIGHTS;

    public String settingName() {
        return name().toLowerCase(Locale.ROOT);
    }

    public byte[] key() {
        return this == ALLOW_JAVA ? CatalogKeys.allowsJava() : CatalogKeys.enforcesRights();
    }

    public boolean isOn(KeySpace keySpace) {
        return new AutonomousTransactions(keySpace).read(reader -> StoredNumber.of(reader.get(key()))) != 0;
    }

    /** Durable on return. Other processes follow at their next timestamp. */
    public void set(KeySpace keySpace, boolean isOn) {
        new AutonomousTransactions(keySpace).run(transaction -> {
            transaction.put(key(), StoredNumber.toBytes(isOn ? 1 : 0));
            return 0;
        });
        keySpace.raiseCatalogEpoch();
    }

    /** Whether SQL in this process may run Java code and access files. */
    public static boolean allowsJava(KeySpace keySpace) {
        return !keySpace.isProtected() || ALLOW_JAVA.isOn(keySpace);
    }

    /** Throws unless {@link #allowsJava}. The message names the feature. */
    public static void checkJavaAllowed(KeySpace keySpace, String feature) throws SQLException {
        new FeatureGuard(keySpace).checkAllowed(feature);
    }

    public static SQLException javaNotAllowed(String feature) {
        return FeatureGuard.notAllowedInCluster(feature);
    }
}
