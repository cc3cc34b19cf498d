package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * A backup and the earlier backups that it needs. Immutable.
 *
 * @param files the newest first. The last one is a full backup
 */
public record BackupChain(List<BackupFile> files) {

    /** A reader holds a block and a file descriptor for each file. */
    public static final int MAX_FILES = 50;

    /** The parent of a full backup. It has no keys. */
    public static final BackupChain EMPTY = new BackupChain(List.of());

    /** Finds the files, and checks their headers and trailers. */
    public static BackupChain endingWith(PlacedFile path) throws IOException {
        BackupFile file = BackupFile.read(path);
        if (file.header().isOfLog()) {
            throw BackupDirectory.refused(
                    path + " has only changes: name the directory of the backups, and a time with --at.");
        }
        List<BackupFile> files = new ArrayList<>(List.of(file));
        while (file.header().isIncremental()) {
            if (files.size() == MAX_FILES) {
                throw new DamagedBackupException(path, "needs more than " + MAX_FILES + " other backups");
            }
            file = parent(file);
            files.add(file);
        }
        return new BackupChain(List.copyOf(files));
    }

    private static BackupFile parent(BackupFile child) throws IOException {
        String name = child.header().parentName();
        BackupPlace place = child.path().place();
        if (!BackupDirectory.isMemberName(name) || !place.list().contains(name)) {
            throw new DamagedBackupException(
                    child.path(), "is an incremental backup and needs " + name + ", which is not in its directory");
        }
        BackupFile parent = BackupFile.read(new PlacedFile(place, name));
        if (parent.header().id() != child.header().parentId()
                || parent.info().isEncrypted() != child.info().isEncrypted()) {
            throw new DamagedBackupException(
                    child.path(), "is an incremental backup and needs " + name + ", which was replaced");
        }
        return parent;
    }

    public boolean isEmpty() {
        return files.isEmpty();
    }

    public BackupFile newest() {
        return files.get(0);
    }
}
