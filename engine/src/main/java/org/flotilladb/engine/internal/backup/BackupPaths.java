package org.flotilladb.engine.internal.backup;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.sql.SQLException;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;

/** Reads the paths of backups in statements and URLs, where no shell has expanded them. Stateless. */
public final class BackupPaths {
    private BackupPaths() {}

    public static Path absolute(String target) throws SQLException {
        if (target == null || target.isBlank()) {
            throw SqlErrorConverter.invalid("The path of the backup is empty: name a directory or a file.");
        }
        try {
            String expanded = target.startsWith("~/") ? System.getProperty("user.home") + target.substring(1) : target;
            return Path.of(expanded).toAbsolutePath().normalize();
        } catch (InvalidPathException e) {
            throw SqlErrorConverter.invalid("The path of the backup is not valid: " + e.getReason() + ".");
        }
    }
}
