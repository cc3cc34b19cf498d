package org.flotilladb.proto.login;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import org.flotilladb.base.LocalFiles;

/**
 * The secret that only one account of the operating system can read. Its nodes and clients prove it to each other on loopback addresses. Each
 * use reads the file, so that all processes follow when it is replaced. Safe for use by many threads.
 */
public final class AccountSecret {
    /** The environment variable that names a file for several accounts. */
    public static final String VARIABLE = "FLOTILLA_SECRET_FILE";

    private static final int MIN_BYTES = 32;
    private static final int MAX_BYTES = 4096;

    /** The first one that exists counts. */
    private final List<Path> files;

    /** Whether the operator has chosen the file, which may then be a link, and belong to a group. */
    private final boolean isNamed;

    /** The message says what to do. */
    public static final class UnusableException extends Exception {
        private static final long serialVersionUID = 1L;

        UnusableException(String message) {
            super(message);
        }
    }

    private AccountSecret(List<Path> files, boolean isNamed) {
        this.files = files;
        this.isNamed = isNamed;
    }

    /** @param file empty for the file of {@link #VARIABLE}, or else that of this account */
    public static AccountSecret of(String file) {
        String named = file.isEmpty() ? System.getenv(VARIABLE) : file;
        return named == null || named.isBlank()
                ? in(Path.of(System.getProperty("user.home")), Path.of(System.getProperty("java.io.tmpdir")))
                : new AccountSecret(List.of(LocalFiles.path(named).toAbsolutePath()), true);
    }

    static AccountSecret in(Path home, Path temporary) {
        Path withoutHome = temporary.resolve("flotilla-secret-" + account().replaceAll("[^\\w.-]", "_"));
        // The home of an account that the system does not list is "?".
        boolean hasHome = home.isAbsolute() && Files.isDirectory(home);
        return new AccountSecret(
                hasHome ? List.of(home.resolve(".flotilla").resolve("secret"), withoutHome) : List.of(withoutHome),
                false);
    }

    /** The argument of {@link #of} for another client in this process. */
    public String namedFile() {
        return isNamed ? files.getFirst().toString() : "";
    }

    private static String account() {
        return System.getProperty("user.name");
    }

    /** For clients. Returns null if there is no file. */
    byte[] read() throws UnusableException {
        for (Path file : files) {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                return read(file);
            }
        }
        return null;
    }

    /** For nodes. A file of another account in the temporary directory does not matter to an account with a home. */
    public byte[] readOrCreate() throws UnusableException {
        IOException failure = null;
        for (Path file : files) {
            try {
                if (!Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                    create(file);
                }
                return read(file);
            } catch (IOException e) {
                failure = e;
            }
        }
        throw new UnusableException("the secret of this account cannot be created (" + failure + "): set " + VARIABLE
                + " to a file in a directory that this account may write");
    }

    private static void create(Path file) throws IOException {
        Path directory = file.getParent();
        if (!Files.isDirectory(directory)) {
            Files.createDirectories(directory, LocalFiles.withMode(directory, "rwx------"));
        }
        Path temporary = Files.createTempFile(directory, "secret", ".new", LocalFiles.withMode(file, "rw-------"));
        try {
            LocalFiles.restrictAcl(temporary);
            Files.writeString(temporary, LoginCredentials.nonce() + LoginCredentials.nonce() + "\n");
            LocalFiles.syncFile(temporary);
            Files.move(temporary, file);
        } catch (FileAlreadyExistsException e) {
            // Another node has started at the same time.
        } finally {
            Files.deleteIfExists(temporary);
        }
    }

    private byte[] read(Path file) throws UnusableException {
        String problem;
        try {
            problem = problem(file);
            if (problem == null) {
                byte[] secret = Files.readString(file).strip().getBytes(StandardCharsets.UTF_8);
                if (secret.length >= MIN_BYTES) {
                    return secret;
                }
                problem = "has fewer than " + MIN_BYTES + " characters";
            }
        } catch (IOException e) {
            problem = "cannot be read (" + e + ")";
        }
        throw new UnusableException("the secret in " + file + " " + problem + ": "
                + (isNamed
                        ? "give " + VARIABLE + " a copy of the nodes' secret with the mode 0600, or 0640 for a group"
                        : "delete the file, so that a node creates a new one, or name another in " + VARIABLE));
    }

    private String problem(Path file) throws IOException {
        if (!(isNamed ? Files.isRegularFile(file) : Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS))
                || Files.size(file) > MAX_BYTES) {
            return "is not a small, regular file";
        }
        if (LocalFiles.exceedsMode(file, isNamed ? "rw-r-----" : "rw-------")) {
            return "is open to other accounts";
        }
        // With that mode, only root can read the file of another account.
        boolean isPlanted = !isNamed
                && LocalFiles.isPosix(file)
                && account().equals("root")
                && !Files.getOwner(file).getName().equals("root");
        return isPlanted ? "belongs to another account" : null;
    }
}
