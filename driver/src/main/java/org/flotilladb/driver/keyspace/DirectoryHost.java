package org.flotilladb.driver.keyspace;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.proto.MessageTransport.Failure;

/**
 * How other processes reach the one that has a directory open with AUTO_SERVER. It writes this record into a file that only its user can read.
 *
 * @param directory as the host names it
 * @param secret new for each opening of the directory
 * @param ports on the loopback address, by the addresses of the Stores
 */
public record DirectoryHost(String directory, String secret, SortedMap<String, Integer> ports) {
    public static final String LOOPBACK = "127.0.0.1";

    private static final String STORE = "store.";

    /** No host has accepted the secret at these ports. */
    public static final class Refusal extends Exception {
        private static final long serialVersionUID = 1;
        private final Failure.Kind kind;

        Refusal(Failure failure) {
            super(failure.message());
            kind = failure.kind();
        }

        public Failure.Kind kind() {
            return kind;
        }
    }

    /** Not durable, because the record means nothing after a crash. */
    public void write(Path file) throws IOException {
        Properties text = new Properties();
        text.setProperty("directory", directory);
        text.setProperty("secret", secret);
        ports.forEach((address, port) -> text.setProperty(STORE + address, port.toString()));
        Path temporary = file.resolveSibling(file.getFileName() + ".new");
        Files.deleteIfExists(temporary);
        Files.createFile(temporary, LocalFiles.withMode(temporary, "rw-------"));
        LocalFiles.restrictAcl(temporary);
        try (OutputStream out = Files.newOutputStream(temporary)) {
            text.store(out, null);
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    }

    /** Returns null if the file is missing or damaged, or has come with a copy of another directory. */
    public static DirectoryHost read(Path file, Path directory) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            Properties text = new Properties();
            text.load(in);
            SortedMap<String, Integer> ports = new TreeMap<>();
            for (String key : text.stringPropertyNames()) {
                if (key.startsWith(STORE)) {
                    ports.put(key.substring(STORE.length()), Integer.valueOf(text.getProperty(key)));
                }
            }
            DirectoryHost host =
                    new DirectoryHost(text.getProperty("directory", ""), text.getProperty("secret", ""), ports);
            return !ports.isEmpty() && !host.secret.isEmpty() && Files.isSameFile(Path.of(host.directory), directory)
                    ? host
                    : null;
        } catch (NoSuchFileException | IllegalArgumentException e) {
            return null;
        }
    }

    /** Without the secret, which must not appear in a log. */
    @Override
    public String toString() {
        return "the host of " + directory;
    }
}
