package org.flotilladb.engine.internal.feature.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import org.flotilladb.engine.internal.feature.backup.place.BackupLocation;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;
import org.flotilladb.engine.keyspace.KeySpaceException;

/** The file of a running backup. It appears under its name when it is complete, unless another backup was faster. Used by one thread. */
public final class PendingBackup implements Closeable {
    /** Earlier releases began the names of all unfinished files in a directory with it. */
    private static final String FORMER_NAME = "backup";

    private final BackupLocation target;
    private final RunHistory before;
    private final PlacedFile path;
    private final BackupPlace.NewFile file;

    /** @param before the place as it was before the snapshot; null if the target is a file */
    public PendingBackup(BackupLocation target, RunHistory before, BackupFile.Header header) throws IOException {
        this.target = target;
        this.before = before;
        if (target.isFile()) {
            path = target.file();
            checkReplaceable(path);
        } else {
            path = new PlacedFile(
                    target.place(), BackupDirectory.nameAfter(target.place(), before.lastNumber(), header));
        }
        this.file = target.place().create(path.name());
    }

    private static void checkReplaceable(PlacedFile file) throws IOException {
        if (BackupDirectory.isMemberName(file.name())) {
            throw BackupDirectory.refused("Incremental backups may need a file with the name " + file.name()
                    + ": name its directory, or another file.");
        }
        try {
            if (!BackupFile.mayBeBackup(file)) {
                throw BackupDirectory.refused("The file " + file
                        + " exists and is no backup of Flotilla: remove it, or choose another name.");
            }
        } catch (NoSuchFileException e) {
            // The backup replaces nothing.
        }
    }

    /** Removes the files of interrupted backups, and returns the stream for this one. A concurrent backup loses its file too. */
    public OutputStream begin() throws IOException {
        file.discardOthers(name -> target.isFile()
                ? name.equals(path.name())
                : BackupDirectory.isMemberName(name) || name.equals(FORMER_NAME));
        return file.content();
    }

    /** Gives the complete file its name, which is durable on return. */
    public BackupFile publish() throws IOException {
        if (before != null && new RunHistory(target.place()).lastNumber() > before.lastNumber()) {
            throw overtaken();
        }
        try {
            file.publish();
        } catch (NoSuchFileException e) {
            throw overtaken();
        }
        if (before != null && BackupDirectory.members(target.place()).stream().anyMatch(this::isHiddenBy)) {
            throw overtaken();
        }
        return BackupFile.read(path);
    }

    private boolean isHiddenBy(PlacedFile other) {
        return BackupDirectory.number(other) == BackupDirectory.number(path)
                && other.name().compareTo(path.name()) > 0;
    }

    private KeySpaceException overtaken() {
        return BackupDirectory.refused(
                "Another backup to " + target + " has started meanwhile: run one at a time for each target.");
    }

    /** Removes the file unless it was published. */
    @Override
    public void close() throws IOException {
        file.close();
    }
}
