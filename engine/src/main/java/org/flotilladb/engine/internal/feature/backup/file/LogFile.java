package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeyHistory;

/**
 * What the name of a file of the log says. The file has the changes of one database in {@code (afterTs, upToTs]}, and lies in a folder for
 * that database and day. Immutable.
 *
 * @param timeMs of {@code upToTs}, by the wall clock
 * @param position of {@code upToTs}, as users write it
 * @param isFirst whether the log begins here, at a backup
 * @param isLast whether the run has ended in order. Such a file is its end mark
 */
public record LogFile(
        long identity, long timeMs, long afterTs, String position, boolean isFirst, Content content, boolean isLast) {

    public enum Content {
        /** Rows or definitions may have changed. */
        COMMITS,
        /** The database has changed only its own records, such as statistics and jobs. */
        IDLE,
        /** The file has no entries, so a restore need not fetch it. */
        EMPTY
    }

    static final Pattern FOLDER = Pattern.compile("changes-([0-9a-f]{16})-(\\d{8})");

    private static final Pattern NAME = Pattern.compile(
            "(\\d{8}T\\d{6}\\.\\d{3}Z)_([0-7][0-9a-f]{15})_([0-7][0-9a-f]{15}-[0-9a-f]{8})(_first)?(?:_(idle|empty))?(_last)?\\.changes");
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** Returns null for the name of any other file. */
    public static LogFile of(long identity, String name) {
        Matcher parts = NAME.matcher(name);
        try {
            return !parts.matches()
                    ? null
                    : new LogFile(
                            identity,
                            Instant.from(TIME.parse(parts.group(1))).toEpochMilli(),
                            HexFormat.fromHexDigitsToLong(parts.group(2)),
                            parts.group(3),
                            parts.group(4) != null,
                            parts.group(5) == null
                                    ? Content.COMMITS
                                    : Content.valueOf(parts.group(5).toUpperCase(Locale.ROOT)),
                            parts.group(6) != null);
        } catch (DateTimeException e) {
            return null;
        }
    }

    /** The end of a position, which tells the databases apart. */
    static String mark(String position) {
        return position.substring(position.indexOf('-'));
    }

    static long timestamp(String position) {
        return HexFormat.fromHexDigitsToLong(position, 0, position.indexOf('-'));
    }

    /** The part of a folder's name. Timestamps choose it, because they never go back. */
    static String day(long timestamp) {
        return TIME.format(Instant.ofEpochMilli(KeyHistory.timeMs(timestamp))).split("T", -1)[0];
    }

    public long upToTs() {
        return timestamp(position);
    }

    public String name() {
        return TIME.format(Instant.ofEpochMilli(timeMs)) + "_" + HexFormat.of().toHexDigits(afterTs) + "_" + position
                + (isFirst ? "_first" : "")
                + (content == Content.COMMITS ? "" : "_" + content.name().toLowerCase(Locale.ROOT))
                + (isLast ? "_last" : "") + ".changes";
    }

    public PlacedFile in(BackupPlace place) {
        return new PlacedFile(
                place.below("changes-" + HexFormat.of().toHexDigits(identity) + "-" + day(upToTs())), name());
    }

    /** Whether the file has the content that its name promises. */
    boolean describes(BackupFile.Header header) {
        return header.lineage().identity() == identity
                && header.timeMs() == timeMs
                && header.afterTs() == afterTs
                && header.timestamp() == upToTs();
    }

    /** Another position of the same database. */
    String positionOf(long timestamp) {
        return HexFormat.of().toHexDigits(timestamp) + mark(position);
    }

    DamagedBackupException lacksPredecessor(BackupPlace place) {
        String what =
                isFirst ? "a backup that is missing" : "a file that is missing, whose name has _" + positionOf(afterTs);
        return new DamagedBackupException(in(place), "follows " + what).ofLog();
    }

    /** The sum of {@link #fingerprint(byte[], long)} over the entries. */
    public long fingerprint(BackupPlace place, Passphrase passphrase) throws IOException {
        long sum = 0;
        if (content != Content.EMPTY) {
            BackupFile file = BackupFile.read(in(place));
            try (EntryReader entries = new EntryReader(file, passphrase.cipher(file), 0, Long.MAX_VALUE)) {
                while (entries.next()) {
                    sum += fingerprint(entries.key(), entries.commitTs());
                }
            }
        }
        return sum;
    }

    public static long fingerprint(byte[] key, long commitTs) {
        return new SplittableRandom(commitTs + ((long) Arrays.hashCode(key) << Integer.SIZE)).nextLong();
    }
}
