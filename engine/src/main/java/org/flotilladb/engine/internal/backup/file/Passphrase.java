package org.flotilladb.engine.internal.backup.file;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.util.Arrays;
import javax.crypto.Mac;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/** Derives the keys of encrypted backups. Thread-safe. */
public final class Passphrase {
    /** Writes backups without encryption, and reads only those. */
    public static final Passphrase NONE = new Passphrase(null);

    private static final String PROPERTY = "flotilla.backup_passphrase";
    private static final String VARIABLE = "FLOTILLA_BACKUP_PASSPHRASE";

    /** The number that the Password Storage Cheat Sheet of OWASP gives for PBKDF2 with SHA-256. */
    private static final int ITERATIONS = 600_000;

    private static final int MAX_ITERATIONS = 20 * ITERATIONS;
    private static final int KEY_BITS = 256;
    private static final byte[] CHECK = "check".getBytes(StandardCharsets.US_ASCII);

    private final String text;
    private byte[] lastSalt;
    private int lastIterations;
    private byte[] lastKey;

    private Passphrase(String text) {
        this.text = text;
    }

    /** A file with a secret often ends with a line break, and keyboards compose accents in different ways. */
    public static Passphrase of(String text) {
        if (text.isBlank()) {
            throw BackupDirectory.refused(
                    VARIABLE + " is empty: set a passphrase, or remove it for backups without encryption.");
        }
        return new Passphrase(Normalizer.normalize(text.strip(), Normalizer.Form.NFC));
    }

    /** Returns that of the system property or the environment, or {@link #NONE}. */
    public static Passphrase ofProcess() {
        String text = System.getProperty(PROPERTY, System.getenv(VARIABLE));
        return text == null ? NONE : of(text);
    }

    /**
     * Returns the seal of a new file, or null without a passphrase. Throws if the previous backup has another passphrase: a process with a
     * wrong setting must not write backups in plain, or with an unknown passphrase.
     *
     * @param previous the newest backup of the directory, or null
     */
    public Seal sealAfter(BackupFile previous) throws IOException {
        Seal last = previous == null ? null : previous.header().seal();
        if (last != null) {
            checkedKey(previous, " To change the passphrase, use another directory.");
            return new Seal(last.salt(), last.iterations(), last.check(), random());
        }
        if (text == null) {
            return null;
        }
        byte[] salt = random();
        return new Seal(salt, ITERATIONS, check(key(salt, ITERATIONS)), random());
    }

    /** Returns the cipher of a file that is being written with a seal of this passphrase, or null without a seal. */
    BlockCipher cipher(BackupFile.Header header) throws IOException {
        Seal seal = header.seal();
        // The key depends on the whole header, so no block can be read after a change of the header.
        return seal == null ? null : new BlockCipher(hmac(key(seal.salt(), seal.iterations()), header.toBytes()));
    }

    /** Returns the cipher of an existing file, or null if it is not encrypted. Throws if the passphrase does not fit. */
    BlockCipher cipher(BackupFile file) throws IOException {
        if (file.header().seal() != null) {
            checkedKey(file, "");
        }
        return cipher(file.header());
    }

    private void checkedKey(BackupFile file, String advice) throws IOException {
        Seal seal = file.header().seal();
        if (text == null) {
            throw BackupDirectory.refused(
                    "The backup " + file.path() + " is encrypted: set " + VARIABLE + " to its passphrase." + advice);
        }
        if (seal.iterations() < 1 || seal.iterations() > MAX_ITERATIONS) {
            throw new DamagedBackupException(file.path(), "is damaged at its beginning");
        }
        if (!MessageDigest.isEqual(seal.check(), check(key(seal.salt(), seal.iterations())))) {
            throw BackupDirectory.refused(
                    "The backup " + file.path() + " has another passphrase: correct " + VARIABLE + "." + advice);
        }
    }

    private synchronized byte[] key(byte[] salt, int iterations) {
        if (iterations != lastIterations || !Arrays.equals(salt, lastSalt)) {
            try {
                lastKey = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                        .generateSecret(new PBEKeySpec(text.toCharArray(), salt, iterations, KEY_BITS))
                        .getEncoded();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this Java cannot derive a key with PBKDF2", e);
            }
            lastSalt = salt;
            lastIterations = iterations;
        }
        return lastKey;
    }

    private static byte[] check(byte[] key) {
        return Arrays.copyOf(hmac(key, CHECK), Seal.FIELD_BYTES);
    }

    private static byte[] hmac(byte[] key, byte[] message) {
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(key, mac.getAlgorithm()));
            return mac.doFinal(message);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java has no HMAC with SHA-256", e);
        }
    }

    private static byte[] random() {
        byte[] bytes = new byte[Seal.FIELD_BYTES];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }
}
