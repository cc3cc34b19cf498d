package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.ResolverStyle;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * The names of the backups in a place, such as {@code 000002-20270131T020000Z-incremental.backup}. The name has the number and the
 * time, so a damaged file does not prevent the choice of another one. Stateless.
 */
public final class BackupDirectory {
    private static final Pattern NAME =
            Pattern.compile("\\d{6,18}-\\d{8}T\\d{6}Z-(full|incremental)(-[0-9a-f]+)?\\.backup");
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT)
            .withZone(ZoneOffset.UTC)
            .withResolverStyle(ResolverStyle.LENIENT);

    private BackupDirectory() {}

    static boolean isMemberName(String name) {
        return NAME.matcher(name).matches();
    }

    /** Returns the backups of a place, the oldest first. */
    public static List<PlacedFile> members(BackupPlace place) throws IOException {
        return members(place, place.list());
    }

    static List<PlacedFile> members(BackupPlace place, List<String> names) {
        return names.stream()
                .filter(BackupDirectory::isMemberName)
                .map(name -> new PlacedFile(place, name))
                .sorted(Comparator.comparingLong(BackupDirectory::number).thenComparing(PlacedFile::name))
                .toList();
    }

    /** Whether a place has never received a backup, nor anything that may be one. It ignores what volumes begin with, and the places of other databases. */
    public static boolean isUnused(BackupPlace place) throws IOException {
        return place.list().stream()
                .allMatch(name -> name.equals("lost+found")
                        || DatabaseFolders.isFolder(name)
                        || (name.startsWith(".") && !name.equals(BackupPlace.OWNER_FILE)));
    }

    /** Whether one of the backups has this time or a later one. */
    public static boolean reaches(List<PlacedFile> members, long timeMs) {
        return members.stream().anyMatch(member -> timeSeconds(member) >= timeMs / 1000);
    }

    static String nameAfter(BackupPlace place, long lastNumber, BackupFile.Header header) {
        return String.format(
                Locale.ROOT,
                "%06d-%s-%s%s.backup",
                lastNumber + 1,
                TIME.format(Instant.ofEpochMilli(header.timeMs())),
                header.isIncremental() ? "incremental" : "full",
                place instanceof DirectoryPlace ? "" : "-" + Long.toHexString(header.id()));
    }

    static long timeSeconds(PlacedFile member) {
        return Instant.from(TIME.parse(part(member, 1))).getEpochSecond();
    }

    static boolean isFull(PlacedFile member) {
        return part(member, 2).startsWith("full");
    }

    static long number(PlacedFile member) {
        return Long.parseLong(part(member, 0));
    }

    private static String part(PlacedFile member, int index) {
        return member.name().split("-", -1)[index];
    }

    /** Returns at least one backup, the oldest first. */
    public static List<PlacedFile> select(BackupLocation source) throws IOException {
        List<PlacedFile> all =
                source.isFile() ? List.of(BackupFile.read(source.file()).path()) : members(source.place());
        if (all.isEmpty()) {
            throw hasNoBackup(source);
        }
        return all;
    }

    static KeySpaceException hasNoBackup(BackupLocation source) {
        return refused("The directory " + source
                + " does not exist, or contains no complete backup: check the path, or name a file.");
    }

    static KeySpaceException refused(String message) {
        return new KeySpaceException(FailureKind.REFUSED, message);
    }
}
