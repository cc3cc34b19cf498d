package org.flotilladb.engine.internal.guard;

import java.sql.SQLException;
import org.flotilladb.engine.NearestWord;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.StoredNumber;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;

/**
 * Rejects features that run Java code, access files or open connections, in a protected key space whose administrators have not allowed them.
 * The rules also apply to administrators. The process that runs the session makes this check. Safe for many threads.
 */
public final class FeatureGuard {

    private final KeySpace keySpace;
    /** The epoch of the catalog at which the features were allowed, or null. */
    private volatile Long allowedAtEpoch;

    public FeatureGuard(KeySpace keySpace) {
        this.keySpace = keySpace;
    }

    /**
     * Throws if the text uses a rejected feature. Called before H2 parses the text.
     *
     * @return whether the text is allowed in every cluster, so that it needs no further check
     */
    public boolean check(String sql, Database database) throws SQLException {
        FeatureRules.Refusal refusal = sql == null || !keySpace.isProtected() ? null : FeatureRules.find(sql, database);
        if (refusal != null && !isAllowed()) {
            throw refusal.known().isEmpty() ? notAllowed(refusal.feature()) : unknown(refusal);
        }
        return refusal == null;
    }

    /** Throws if the key space is protected and does not allow these features. */
    public void checkAllowed(String feature) throws SQLException {
        if (!allowsFiles()) {
            throw notAllowed(feature);
        }
    }

    public boolean allowsFiles() throws SQLException {
        return !keySpace.isProtected() || isAllowed();
    }

    private SQLException notAllowed(String feature) {
        return keySpace.servesSessions()
                ? refusal(
                        feature
                                + " is not allowed in a session at a node, because it could run Java code or access files"
                                + " of the node. It needs SQL_AT=CLIENT, and in a cluster that other machines can reach allow_java")
                : notAllowedInCluster(feature);
    }

    public static SQLException notAllowedInCluster(String feature) {
        return refusal(feature
                + " is not allowed in this cluster, because it could run Java code or access files of its clients. An"
                + " administrator of the cluster can allow it: ./flotilla cluster HOST:PORT set allow_java true");
    }

    private static SQLException refusal(String message) {
        return new SQLException(message, "42501", ErrorCode.ACCESS_DENIED_TO_CLASS_1);
    }

    private static SQLException unknown(FeatureRules.Refusal refusal) {
        String word = refusal.feature().substring(refusal.feature().lastIndexOf(' ') + 1);
        String nearest = NearestWord.of(word, refusal.known());
        return new SQLException(
                "There is no statement " + refusal.feature()
                        + (nearest == null ? "." : " (did you mean " + nearest + "?)."),
                "42001",
                ErrorCode.SYNTAX_ERROR_2);
    }

    /** Each change of the setting raises the epoch of the catalog, so most calls need no request. */
    private boolean isAllowed() throws SQLException {
        if (keySpace.servesSessions()) {
            return false;
        }
        try {
            long epochBefore = keySpace.catalogEpoch(false);
            Long known = allowedAtEpoch;
            if (known != null && known == epochBefore) {
                return true;
            }
            boolean allowed = readSetting();
            allowedAtEpoch = allowed ? epochBefore : null;
            return allowed;
        } catch (KeySpaceException e) {
            throw SqlErrorConverter.convert(e).getSQLException();
        }
    }

    /** Prepares a mirror that was opened: values of the type JAVA_OBJECT are deserialized only if this is allowed. */
    public void install(Database database) {
        if (keySpace.isProtected()) {
            GuardedSerializer.install(database, this);
        }
    }

    private boolean readSetting() {
        return new AutonomousTransactions(keySpace)
                        .read(reader -> StoredNumber.of(reader.get(CatalogKeys.allowsJava())))
                != 0;
    }
}
