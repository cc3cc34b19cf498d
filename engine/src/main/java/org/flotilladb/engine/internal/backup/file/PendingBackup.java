package org.flotilladb.engine.internal.backup.file;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;

/**
 * The temporary file of a running backup. It receives its final name when it is complete, so a killed process leaves no file that looks
 * like a backup. Only the owner of the file may read it, because it contains all rows and the hashes of passwords. Used by one thread.
 */
public final class PendingBackup implements Closeable {
    private static final String SUFFIX = ".partial";

    private final Path target;
    private final boolean isDirectory;
    private final Path directory;
    private final String prefix;
    private final Path temporary;
    private Path previous;

    /** @param target absolute */
    public PendingBackup(Path target, boolean isDirectory) throws IOException {
        this.target = target;
        this.isDirectory = isDirectory;
        this.directory = isDirectory ? target : target.getParent();
        this.prefix = isDirectory ? "backup-" : target.getFileName() + "-";
        if (!isDirectory) {
            checkReplaceable(target);
        }
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory);
            LocalFiles.syncParent(directory);
        }
        this.temporary = Files.createTempFile(directory, prefix, SUFFIX);
    }

    private static void checkReplaceable(Path file) throws IOException {
        if (BackupDirectory.isMemberName(file.getFileName().toString())) {
            throw BackupDirectory.refused("Incremental backups may need a file with the name " + file.getFileName()
                    + ": name its directory, or another file.");
        }
        if (Files.exists(file) && !(Files.isRegularFile(file) && BackupFile.mayBeBackup(file))) {
            throw BackupDirectory.refused(
                    "The file " + file + " exists and is no backup of Flotilla: remove it, or choose another name.");
        }
    }

    /**
     * Removes the files of interrupted backups. A concurrent backup to the same target loses its file too, and fails. So two backups never
     * receive the same number.
     *
     * @return the newest backup of the directory; null if there is none, or if the target is a file
     */
    public Path claim() throws IOException {
        Pattern temporaries = Pattern.compile(Pattern.quote(prefix) + "\\d+" + Pattern.quote(SUFFIX));
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : (Iterable<Path>) files::iterator) {
                if (temporaries.matcher(file.getFileName().toString()).matches() && !file.equals(temporary)) {
                    Files.deleteIfExists(file);
                }
            }
        }
        List<Path> members = isDirectory ? BackupDirectory.members(directory) : List.of();
        previous = members.isEmpty() ? null : members.get(members.size() - 1);
        return previous;
    }

    public Path path() {
        return temporary;
    }

    /** Gives the complete file its name, which is durable on return. */
    public BackupFile publish(BackupFile.Header header) throws IOException {
        if (!Files.exists(temporary)) {
            throw BackupDirectory.refused(
                    "Another backup to " + target + " has started meanwhile: run one at a time for each target.");
        }
        Path name = isDirectory ? directory.resolve(BackupDirectory.nameAfter(previous, header)) : target;
        LocalFiles.rename(temporary, name);
        return BackupFile.read(name);
    }

    /** Removes the file unless it was published. */
    @Override
    public void close() throws IOException {
        Files.deleteIfExists(temporary);
    }
}
