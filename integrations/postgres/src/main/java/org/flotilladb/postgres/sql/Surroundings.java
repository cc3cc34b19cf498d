package org.flotilladb.postgres.sql;

import java.sql.SQLException;
import java.time.ZoneId;
import java.util.Set;
import org.flotilladb.postgres.wire.MemoryAccount;

/**
 * What a translation needs beside the statement.
 *
 * @param zone that of the session
 * @param zoneOfLiterals that of the session when the client prepared the statement
 * @param ownFunctions the functions that this database has with the meaning of PostgreSQL, and others lack
 */
public record Surroundings(
        TableShapes tables,
        ZoneId zone,
        ZoneId zoneOfLiterals,
        SettingReader settings,
        MemoryAccount memory,
        Set<String> ownFunctions) {
    /** Returns the present value of a setting. */
    public interface SettingReader {
        String get(String name) throws SQLException;
    }
}
