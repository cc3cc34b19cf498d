package org.flotilladb.engine.internal.feature.backup;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.sql.SQLException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.internal.feature.backup.s3.BucketPlace;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;

/** Reads the locations of backups in statements and URLs, where no shell has expanded them. Stateless. */
public final class BackupPaths {
    /** One letter is a drive of Windows. */
    private static final Pattern SCHEME = Pattern.compile("\\s*([A-Za-z][A-Za-z0-9+.-]+:[/\\\\]+|[sS]3:)");

    private static final String BUCKET = "s3://";

    private BackupPaths() {}

    /** Returns a directory or a prefix in a bucket, without accessing it. */
    public static BackupPlace place(String text) throws SQLException {
        if (text == null || text.isBlank()) {
            throw SqlErrorConverter.invalid("The path of the backup is empty: name a directory or a file.");
        }
        Matcher scheme = SCHEME.matcher(text);
        try {
            if (!scheme.lookingAt()) {
                return new DirectoryPlace(LocalFiles.path(text).toAbsolutePath().normalize());
            }
            if (scheme.group(1).equalsIgnoreCase(BUCKET)) {
                if (ModuleLayer.boot().findModule("java.net.http").isEmpty()) {
                    throw SqlErrorConverter.invalid(
                            "Buckets need the module java.net.http: add it to this Java runtime.");
                }
                return BucketPlace.of(text.strip());
            }
        } catch (InvalidPathException e) {
            throw SqlErrorConverter.invalid("The path of the backup is not valid: " + e.getReason() + ".");
        } catch (IllegalArgumentException e) {
            throw SqlErrorConverter.invalid(e.getMessage());
        }
        throw SqlErrorConverter.invalid("Backups cannot use " + scheme.group(1)
                + ": name a path, or s3://BUCKET/PREFIX. AWS_ENDPOINT_URL selects another provider than Amazon.");
    }

    /** @param location may be empty */
    static boolean isSame(String location, BackupPlace place) throws IOException {
        try {
            return !location.isEmpty() && place(location).isSameAs(place);
        } catch (SQLException e) {
            // A location that this process cannot use is not the one that it uses.
            return false;
        }
    }

    /** @param location as {@link #place} has written it */
    static boolean isBucket(String location) {
        return location.startsWith(BUCKET);
    }

    /** Finds out whether the text names a place or a file. If nothing exists there, a name with an extension is a file. */
    public static BackupLocation locate(String text) throws SQLException {
        BackupPlace place = place(text);
        String whole = place.toString();
        int end = whole.lastIndexOf(isBucket(whole) ? '/' : File.separatorChar) + 1;
        String name = whole.substring(end);
        if (name.isEmpty() || whole.equals(BUCKET + name) || text.endsWith("/") || text.endsWith(File.separator)) {
            return BackupLocation.of(place);
        }
        BackupLocation file = new BackupLocation(place(whole.substring(0, end)), name);
        boolean exists = place instanceof DirectoryPlace local
                ? Files.isDirectory(local.directory())
                : !BackupErrors.converted(place, place::list).isEmpty();
        return !exists && (name.lastIndexOf('.') > 0 || isFile(file)) ? file : BackupLocation.of(place);
    }

    private static boolean isFile(BackupLocation file) {
        try {
            // Some servers of buckets show a directory as an empty file.
            return file.place().sizeBytes(file.name()) > 0;
        } catch (IOException e) {
            // The rights in a bucket may cover only the keys below the prefix. The use of the location reports other
            // errors.
            return false;
        }
    }
}
