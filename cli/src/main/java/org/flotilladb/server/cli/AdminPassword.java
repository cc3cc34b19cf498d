package org.flotilladb.server.cli;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.engine.factory.DatabaseUsers;
import org.flotilladb.server.cli.common.UsageException;

/**
 * Finds the password of the first administrator of a cluster. It never comes from the command line, which other users of the machine can
 * read.
 */
final class AdminPassword {
    private AdminPassword() {}

    /**
     * @param file the file with the password, or null
     * @param mayAsk whether the cluster may be new, and needs a password
     * @return null if there is none
     */
    static String find(Path file, boolean mayAsk) {
        if (file != null) {
            return read(file);
        }
        String given = System.getenv(DatabaseUsers.PASSWORD_VARIABLE);
        Console console = System.console();
        if (given != null || console == null || !mayAsk) {
            return given == null || given.isBlank() ? null : given;
        }
        char[] typed = console.readPassword(
                "Password for the administrator %s of a new cluster (empty: use the client certificate): ",
                DatabaseUsers.INITIAL_ADMIN);
        return typed == null || typed.length == 0 ? null : new String(typed);
    }

    private static String read(Path file) {
        try {
            // Kubernetes mounts a secret for the group of the process.
            if (LocalFiles.exceedsMode(file, "rw-r-----")) {
                throw new UsageException(
                        "--admin-password-file " + file + " is open to other users of this machine: run chmod 600 "
                                + file + ", or mount it with mode 0440");
            }
            String password = Files.readString(file).strip();
            if (password.isEmpty()) {
                throw new UsageException("--admin-password-file " + file + " is empty");
            }
            return password;
        } catch (IOException e) {
            throw new UsageException("--admin-password-file " + file + " cannot be read: " + e.getMessage());
        }
    }
}
