package org.flotilladb.engine.internal.feature.backup.place;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.LocalFiles;

/**
 * A directory of this machine. Only the owner of a file may read it, because a backup contains all rows and the hashes of passwords.
 *
 * @param directory absolute
 * @param isFolder of a place, which it does not create again if its volume has vanished
 */
public record DirectoryPlace(Path directory, boolean isFolder) implements BackupPlace {
    private static final String SUFFIX = ".partial";
    private static final Pattern TEMPORARY = Pattern.compile("(.+)-\\d+" + Pattern.quote(SUFFIX));

    public DirectoryPlace(Path directory) {
        this(directory, false);
    }

    @Override
    public String locate(String name) {
        return directory.resolve(name).toString();
    }

    @Override
    public boolean contains(BackupPlace other) throws IOException {
        return other instanceof DirectoryPlace local
                && withoutLinks(local.directory).startsWith(withoutLinks(directory));
    }

    @Override
    public DirectoryPlace below(String name) {
        return new DirectoryPlace(directory.resolve(name), true);
    }

    @Override
    public void deleteIfEmpty(String folder) throws IOException {
        List<String> names = below(folder).list();
        if (names.stream().allMatch(TEMPORARY.asMatchPredicate())) {
            for (String name : names) {
                below(folder).delete(name);
            }
            delete(folder);
        }
    }

    private static Path withoutLinks(Path path) throws IOException {
        Path parent = path.getParent();
        if (Files.exists(path)) {
            return path.toRealPath();
        }
        return parent == null ? path : withoutLinks(parent).resolve(path.getFileName());
    }

    @Override
    public List<String> list() throws IOException {
        // Windows would report a path below a file as missing, which passes for a place without backups.
        for (Path path = directory; path != null && !Files.isDirectory(path); path = path.getParent()) {
            if (Files.isRegularFile(path)) {
                throw new NotDirectoryException(path.toString());
            }
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.map(file -> file.getFileName().toString()).toList();
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        } catch (NoSuchFileException e) {
            // A link without its target points to a volume that is not mounted.
            for (Path path = directory; path != null && !Files.exists(path); path = path.getParent()) {
                if (Files.isSymbolicLink(path)) {
                    throw new IOException("the target of the link " + path + " does not exist", e);
                }
            }
            return List.of();
        }
    }

    @Override
    public boolean isMissing() {
        return Files.notExists(directory);
    }

    @Override
    public long sizeBytes(String name) throws IOException {
        BasicFileAttributes file = Files.readAttributes(directory.resolve(name), BasicFileAttributes.class);
        if (!file.isRegularFile()) {
            throw new IOException(locate(name) + " is no regular file");
        }
        return file.size();
    }

    @Override
    public InputStream read(String name, long offset, long lengthBytes) throws IOException {
        InputStream in = Files.newInputStream(directory.resolve(name));
        try {
            in.skipNBytes(offset);
            return in;
        } catch (IOException e) {
            in.close();
            throw e;
        }
    }

    @Override
    public BackupPlace.NewFile create(String name) throws IOException {
        if (!Files.isDirectory(directory)) {
            if (isFolder) {
                giveToSchedule(Files.createDirectory(directory));
            } else {
                Files.createDirectories(directory);
            }
            LocalFiles.syncParent(directory);
        }
        return new TemporaryFile(name);
    }

    /** The schedule of the place could not read what root has written there for an operator. */
    private void giveToSchedule(Path created) {
        Path ownerFile = isFolder ? directory.resolveSibling(OWNER_FILE) : directory.resolve(OWNER_FILE);
        try {
            LocalFiles.copyOwner(ownerFile, created);
        } catch (IOException e) {
            // The place has no schedule yet, or this user is not root.
        }
    }

    @Override
    public void delete(String name) throws IOException {
        Files.deleteIfExists(directory.resolve(name));
    }

    @Override
    public String toString() {
        return directory.toString();
    }

    private final class TemporaryFile implements BackupPlace.NewFile {
        private final String name;
        private final Path temporary;
        private final FileChannel channel;

        TemporaryFile(String name) throws IOException {
            this.name = name;
            this.temporary = Files.createTempFile(directory, name + "-", SUFFIX);
            this.channel = FileChannel.open(temporary, StandardOpenOption.WRITE);
            giveToSchedule(temporary);
        }

        @Override
        public OutputStream content() {
            return Channels.newOutputStream(channel);
        }

        @Override
        public void discardOthers(Predicate<String> names) throws IOException {
            for (String other : list()) {
                Matcher parts = TEMPORARY.matcher(other);
                if (parts.matches() && names.test(parts.group(1)) && !temporary.endsWith(other)) {
                    delete(other);
                }
            }
        }

        @Override
        public void publish() throws IOException {
            channel.force(true);
            channel.close();
            LocalFiles.rename(temporary, directory.resolve(name));
        }

        @Override
        public void close() throws IOException {
            channel.close();
            Files.deleteIfExists(temporary);
        }
    }
}
