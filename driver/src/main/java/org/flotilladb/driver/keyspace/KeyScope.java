package org.flotilladb.driver.keyspace;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** The keys that a user may reach: all, or those of one database and a few that every client reads. Immutable. */
public final class KeyScope {

    public static final KeyScope ALL = new KeyScope("", 0, List.of(), false);

    private final String database;
    private final long number;
    private final List<byte[]> own;
    private final List<byte[]> readable;
    private final boolean isPast;

    private KeyScope(String database, long number, List<byte[]> own, boolean isPast) {
        this.isPast = isPast;
        this.database = database;
        this.number = number;
        this.own = own;
        this.readable = new ArrayList<>(own);
        readable.add(DatabaseUsers.databaseNames());
        Arrays.stream(ClusterSettings.values()).forEach(setting -> readable.add(setting.key()));
    }

    public static KeyScope of(String database, DatabaseUsers users) {
        return new KeyScope(database, users.number(), users.keyPrefixes(), false);
    }

    /** The same keys in the past. */
    KeyScope readOnly() {
        return new KeyScope(database, number, own, true);
    }

    static KeySpaceException pastIsReadOnly() {
        return new KeySpaceException(
                FailureKind.REFUSED,
                "The past is read-only. To bring rows back, select them from FLOTILLA_AS_OF in a connection without AS_OF.");
    }

    void requirePresent() {
        if (isPast) {
            throw pastIsReadOnly();
        }
    }

    /** The number of the database; 0 for all keys. */
    public long number() {
        return number;
    }

    /** The prefixes of the keys of the database. */
    public List<byte[]> own() {
        return own;
    }

    public List<byte[]> readable() {
        return readable;
    }

    public String refusal() {
        return "the user of this connection may use the database " + database
                + " only: log in as an administrator of the database main";
    }

    /** For a range, the engine passes its first key, and never reads beyond its prefix. */
    void requireRead(byte[] key) {
        require(readable, key);
    }

    void requireWrite(byte[] key) {
        requirePresent();
        require(own, key);
    }

    void requireAll() {
        require(List.of(), new byte[0]);
    }

    private void require(List<byte[]> prefixes, byte[] key) {
        if (number == 0) {
            return;
        }
        for (byte[] prefix : prefixes) {
            if (key.length >= prefix.length && Arrays.equals(prefix, 0, prefix.length, key, 0, prefix.length)) {
                return;
            }
        }
        throw new KeySpaceException(FailureKind.REFUSED, "The node refuses this: " + refusal() + ".");
    }
}
