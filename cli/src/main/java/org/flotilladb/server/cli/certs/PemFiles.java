package org.flotilladb.server.cli.certs;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.proto.tls.PrivateKeyFile;
import org.flotilladb.server.cli.common.CliException;

/**
 * Reads and writes certificates and keys as PEM files. A file appears complete or not at all, and is synced to disk.
 * Only its owner can read a key.
 */
final class PemFiles {
    private static final String KEY = "PRIVATE KEY";

    private PemFiles() {}

    static void createDirectory(Path directory) throws IOException {
        if (Files.exists(directory) && !Files.isDirectory(directory)) {
            throw new CliException(directory + " is a file; the certificates need a directory");
        }
        try {
            Files.createDirectories(directory, LocalFiles.withMode(directory, "rwx------"));
        } catch (AccessDeniedException e) {
            throw e;
        } catch (FileSystemException e) {
            throw new CliException("cannot create the directory " + directory + reason(e), e);
        }
    }

    /** @param replace whether an existing file is replaced; otherwise it is an error */
    static void write(Path file, X509Certificate certificate, boolean replace)
            throws IOException, GeneralSecurityException {
        write(file, new PemObject("CERTIFICATE", certificate.getEncoded()), "rw-r--r--", replace);
    }

    /**
     * Writes a key in PKCS#8 format.
     *
     * @param replace whether an existing file is replaced; otherwise it is an error
     */
    static void write(Path file, PrivateKey key, boolean replace) throws IOException {
        write(file, new PemObject(KEY, key.getEncoded()), "rw-------", replace);
    }

    private static void write(Path file, PemObject content, String mode, boolean replace) throws IOException {
        StringWriter text = new StringWriter();
        try (PemWriter writer = new PemWriter(text)) {
            writer.writeObject(content);
        }
        Path temporary = null;
        try {
            temporary = Files.createTempFile(
                    file.getParent(), file.getFileName().toString(), ".tmp", LocalFiles.withMode(file, mode));
            if (content.getType().equals(KEY)) {
                LocalFiles.restrictAcl(temporary);
            }
            Files.writeString(temporary, text.toString());
            LocalFiles.syncFile(temporary);
            if (replace) {
                LocalFiles.rename(temporary, file);
            } else {
                Files.move(temporary, file);
                LocalFiles.syncParent(file);
            }
            temporary = null;
        } catch (FileAlreadyExistsException e) {
            throw new CliException(file + " exists already: another process has created it", e);
        } catch (AccessDeniedException e) {
            throw new CliException("not allowed to write in " + file.getParent(), e);
        } catch (IOException e) {
            throw new CliException("cannot write " + file + reason(e), e);
        } finally {
            if (temporary != null) {
                Files.deleteIfExists(temporary);
            }
        }
    }

    private static String reason(IOException e) {
        String reason = e instanceof FileSystemException file ? file.getReason() : e.getMessage();
        return reason == null ? "" : ": " + reason;
    }

    static X509Certificate readCertificate(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
        } catch (CertificateException e) {
            throw new CliException(file + " contains no certificate in PEM format: restore it from a copy", e);
        }
    }

    static PrivateKey readKey(Path file, PublicKey publicKey) throws IOException {
        try {
            return PrivateKeyFile.read(file, publicKey);
        } catch (AccessDeniedException e) {
            throw e;
        } catch (IOException | org.flotilladb.proto.tls.CertificateException e) {
            throw invalidKey(file, e);
        }
    }

    private static CliException invalidKey(Path file, Exception cause) {
        return new CliException(
                file + " contains no " + KEY + " in PEM format without a password: restore it from a copy", cause);
    }
}
