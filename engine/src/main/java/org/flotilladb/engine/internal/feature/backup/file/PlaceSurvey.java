package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * The backups and the owner of a place at one moment. See "Owners" in docs/internals/backup-format.md.
 *
 * @param members the oldest first
 * @param newest the newest backup whose header and trailer are intact, or null
 * @param owner the identity of a database; 0 if no backup has one
 */
public record PlaceSurvey(
        BackupPlace place, List<PlacedFile> members, BackupFile newest, long owner, boolean hasOwnerFile) {
    static final String OWNER_FILE = ".flotilla-owner";

    private static final Pattern SUCCESSOR = Pattern.compile("database ([0-9a-f]{16}) follows backup ([0-9a-f]{16})");
    private static final int MAX_OWNER_BYTES = 200;

    public static PlaceSurvey of(BackupPlace place) throws IOException {
        List<String> names = place.list();
        List<PlacedFile> members = BackupDirectory.members(place, names);
        boolean hasOwnerFile = names.contains(OWNER_FILE);
        byte[] text = hasOwnerFile ? new PlacedFile(place, OWNER_FILE).readAtMost(MAX_OWNER_BYTES) : new byte[0];
        Matcher successor = SUCCESSOR.matcher(new String(text, StandardCharsets.US_ASCII));
        String followed = successor.find() ? successor.group(2) : "";
        BackupFile newest = null;
        long owner = 0;
        // During an upgrade, files of an earlier release may follow those with an identity.
        for (int i = members.size() - 1; i >= 0 && owner == 0; i--) {
            try {
                BackupFile file = BackupFile.read(members.get(i));
                newest = newest == null ? file : newest;
                owner = HexFormat.of().toHexDigits(file.header().id()).equals(followed)
                        ? Long.parseUnsignedLong(successor.group(1), 16)
                        : file.header().lineage().identity();
            } catch (DamagedBackupException e) {
                // An earlier file also shows the database and the passphrase of the place.
            }
        }
        return new PlaceSurvey(place, members, newest, owner, hasOwnerFile);
    }

    /** The backup with the highest name, also if it is damaged; or null. */
    public PlacedFile last() {
        return members.isEmpty() ? null : members.get(members.size() - 1);
    }

    /** Makes a database the owner, unless another backup has followed the newest one of this survey. */
    public void handTo(long identity) throws IOException {
        // Numbers of a fixed width, so that a reader that has asked for the size of the previous file reads all of this
        // one.
        String text = String.format(
                "database %016x follows backup %016x\n",
                identity, newest.header().id());
        try (BackupPlace.NewFile file = place.create(OWNER_FILE)) {
            file.content().write(text.getBytes(StandardCharsets.US_ASCII));
            file.publish();
        }
    }
}
