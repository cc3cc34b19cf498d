package org.flotilladb.engine.internal.feature.backup.file;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.flotilladb.base.Digests;

/**
 * The names of the folders in the place of a cluster, such as {@code database-shop}. The name of a database may have any character, and
 * some file systems ignore case. So all bytes but {@code a-z 0-9 _ -} are written as {@code %XX}. Stateless.
 */
public final class DatabaseFolders {
    private static final String PREFIX = "database-";
    private static final Pattern NAME = Pattern.compile(PREFIX + "[a-z0-9_%A-F-]+");
    private static final int MAX_LENGTH = 120;

    private DatabaseFolders() {}

    public static String of(String database) {
        byte[] bytes = database.getBytes(StandardCharsets.UTF_8);
        StringBuilder name = new StringBuilder(PREFIX);
        for (byte each : bytes) {
            boolean isPlain =
                    (each >= 'a' && each <= 'z') || (each >= '0' && each <= '9') || each == '_' || each == '-';
            name.append(
                    isPlain
                            ? Character.toString(each)
                            : "%" + HexFormat.of().withUpperCase().toHexDigits(each));
        }
        // The backups have the whole name.
        return name.length() <= MAX_LENGTH
                ? name.toString()
                : name.substring(0, MAX_LENGTH)
                        + HexFormat.of().formatHex(Digests.sha256().digest(bytes), 0, 16);
    }

    public static boolean isFolder(String name) {
        return NAME.matcher(name).matches();
    }
}
