package org.flotilladb.base;

import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.AclEntry;
import java.nio.file.attribute.AclEntryPermission;
import java.nio.file.attribute.AclEntryType;
import java.nio.file.attribute.AclFileAttributeView;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * Hides that Windows cannot sync a directory and has no POSIX permissions. There a rename is as durable as the journal
 * of the file system makes it, and a file inherits the permissions of its directory. Modes have the form {@code
 * rw-r--r--}. Thread-safe.
 */
public final class LocalFiles {
    private LocalFiles() {}

    /** Like {@link Path#of}, but a first name {@code ~} is the home directory, as in a shell. */
    public static Path path(String text) {
        boolean isInHome = text.equals("~") || text.startsWith("~/") || text.startsWith("~" + File.separator);
        return Path.of(isInHome ? System.getProperty("user.home") + text.substring(1) : text);
    }

    /** Creates or replaces a small file, through {@code NAME.new}. A crash leaves the old text or the new. Durable on return. */
    public static void replace(Path file, String text) throws IOException {
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        Files.writeString(temporary, text);
        syncFile(temporary);
        rename(temporary, file);
    }

    /** Renames a file or directory atomically, and replaces a file of that name. Durable on return. */
    public static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        syncParent(to);
    }

    /** Deletes a file, or a directory with its content, if it exists. Not durable. */
    public static void deleteTree(Path root) throws IOException {
        List<Path> all;
        try (Stream<Path> paths = Files.walk(root)) {
            all = paths.sorted(Comparator.reverseOrder()).toList();
        } catch (NoSuchFileException e) {
            return;
        }
        for (Path path : all) {
            Files.delete(path);
        }
    }

    /** Gives a file the owner of another one, without following links. Does nothing on Windows. Usually only root may change an owner. */
    public static void copyOwner(Path from, Path to) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(to, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        UserPrincipal owner = view == null ? null : Files.getOwner(from, LinkOption.NOFOLLOW_LINKS);
        if (owner != null && !owner.equals(view.getOwner())) {
            view.setOwner(owner);
        }
    }

    /** Makes the content of a file durable. */
    public static void syncFile(Path file) throws IOException {
        force(FileChannel.open(file, StandardOpenOption.WRITE));
    }

    /** Makes the name of a file or directory durable. */
    public static void syncParent(Path path) throws IOException {
        Path parent = path.toAbsolutePath().getParent();
        if (parent != null) {
            syncDirectory(parent);
        }
    }

    /** Makes the names in a directory durable, where the system permits it. */
    public static void syncDirectory(Path directory) throws IOException {
        FileChannel channel;
        try {
            channel = FileChannel.open(directory);
        } catch (FileSystemException e) {
            if (Files.isDirectory(directory) && (e instanceof AccessDeniedException || !isPosix(directory))) {
                return;
            }
            throw e;
        }
        force(channel);
    }

    private static void force(FileChannel channel) throws IOException {
        // A channel closes itself if the interrupt flag of its caller is set.
        boolean interrupted = Thread.interrupted();
        try (channel) {
            channel.force(true);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** The attributes with which a file or directory at this path is created with a mode. */
    public static FileAttribute<?>[] withMode(Path path, String mode) {
        return isPosix(path)
                ? new FileAttribute<?>[] {PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))}
                : new FileAttribute<?>[0];
    }

    /**
     * Lets only its owner use a new file, on a file system whose permissions are access control lists. Call it before
     * the file gets its secret. Other file systems need {@link #withMode}.
     */
    public static void restrictAcl(Path file) throws IOException {
        AclFileAttributeView view = Files.getFileAttributeView(file, AclFileAttributeView.class);
        // Windows offers the view also for FAT, which has no permissions.
        if (view != null && Files.getFileStore(file).supportsFileAttributeView("acl")) {
            view.setAcl(List.of(AclEntry.newBuilder()
                    .setType(AclEntryType.ALLOW)
                    .setPrincipal(view.getOwner())
                    .setPermissions(AclEntryPermission.values())
                    .build()));
        }
    }

    public static void setMode(Path path, String mode) throws IOException {
        if (isPosix(path)) {
            Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(mode));
        }
    }

    /** Whether a file has a permission that the mode lacks. */
    public static boolean exceedsMode(Path file, String mode) throws IOException {
        return isPosix(file) && !PosixFilePermissions.fromString(mode).containsAll(Files.getPosixFilePermissions(file));
    }

    public static boolean isPosix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("posix");
    }
}
