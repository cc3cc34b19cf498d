package org.flotilladb.engine.internal.backup.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * The names of the backups in a directory, such as {@code 000002-20270131T020000Z-incremental.backup}. The name has the number and the
 * time, so a damaged file does not prevent the choice of another one. Stateless.
 */
public final class BackupDirectory {
    private static final Pattern NAME = Pattern.compile("\\d{6,18}-\\d{8}T\\d{6}Z-(full|incremental)\\.backup");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private BackupDirectory() {}

    static boolean isMemberName(String name) {
        return NAME.matcher(name).matches();
    }

    /** Returns the backups of a directory, the oldest first. */
    public static List<Path> members(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> isMemberName(file.getFileName().toString()))
                    .sorted(Comparator.comparingLong(BackupDirectory::number).thenComparing(Comparator.naturalOrder()))
                    .toList();
        }
    }

    /** Returns the newest backup whose header and trailer are intact, or null. */
    public static BackupFile newestReadable(Path directory) throws IOException {
        List<Path> all = members(directory);
        for (int i = all.size() - 1; i >= 0; i--) {
            try {
                return BackupFile.read(all.get(i));
            } catch (DamagedBackupException e) {
                // An earlier file also shows the database and the passphrase of the directory.
            }
        }
        return null;
    }

    /** Among the backups since a time, deletes those that the newest {@code count} do not need, and returns their number. */
    public static int keepNewest(Path directory, int count, Instant since) throws IOException {
        List<Path> all = members(directory).stream()
                .filter(member -> part(member, 1).compareTo(TIME.format(since)) >= 0)
                .toList();
        int firstKept = Math.max(0, all.size() - count);
        while (firstKept > 0 && part(all.get(firstKept), 2).startsWith("incremental")) {
            firstKept--;
        }
        // The newest first, so that an interruption leaves no incremental backup without its parent.
        for (int i = firstKept - 1; i >= 0; i--) {
            Files.deleteIfExists(all.get(i));
        }
        return firstKept;
    }

    /** @param previous the newest backup of the directory, or null */
    static String nameAfter(Path previous, BackupFile.Header header) {
        return String.format(
                Locale.ROOT,
                "%06d-%s-%s.backup",
                previous == null ? 1 : number(previous) + 1,
                TIME.format(Instant.ofEpochMilli(header.timeMs())),
                header.isIncremental() ? "incremental" : "full");
    }

    private static long number(Path member) {
        return Long.parseLong(part(member, 0));
    }

    private static String part(Path member, int index) {
        return member.getFileName().toString().split("-", -1)[index];
    }

    /**
     * Returns at least one backup, the oldest first.
     *
     * @param source a directory or a file
     * @param notAfter later backups are omitted, with a precision of one second; may be null
     */
    public static List<Path> select(Path source, Instant notAfter) throws IOException {
        if (!Files.isDirectory(source)) {
            long timeSeconds = BackupFile.read(source).info().time().getEpochSecond();
            if (notAfter != null && timeSeconds > notAfter.getEpochSecond()) {
                throw refused("The backup " + source + " was taken after " + notAfter + ": name an earlier one.");
            }
            return List.of(source);
        }
        List<Path> all = members(source);
        if (all.isEmpty()) {
            throw refused("The directory " + source + " contains no complete backup: check the path, or name a file.");
        }
        List<Path> selected = all.stream()
                .filter(member -> notAfter == null || part(member, 1).compareTo(TIME.format(notAfter)) <= 0)
                .toList();
        if (selected.isEmpty()) {
            throw refused("All backups in " + source + " were taken after " + notAfter + ". The oldest one is "
                    + all.get(0).getFileName() + ".");
        }
        return selected;
    }

    static KeySpaceException refused(String message) {
        return new KeySpaceException(FailureKind.REFUSED, message);
    }
}
