package org.flotilladb.engine.internal.feature.backup.file;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.text.Normalizer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import org.flotilladb.base.Digests;

/**
 * Derives the keys of encrypted backups. A passphrase is its bytes as UTF-8, whatever the locale. Earlier releases let the locale decode
 * the bytes, so reading also tries those forms. Thread-safe.
 */
public final class Passphrase {
    /** Writes backups without encryption, and reads only those. */
    public static final Passphrase NONE = new Passphrase(List.of());

    private static final String PROPERTY = "flotilla.backup_passphrase";
    public static final String VARIABLE = "FLOTILLA_BACKUP_PASSPHRASE";

    /** The number that the Password Storage Cheat Sheet of OWASP gives for PBKDF2 with SHA-256. */
    private static final int ITERATIONS = 600_000;

    private static final int MAX_ITERATIONS = 20 * ITERATIONS;
    private static final int KEY_BITS = 256;
    private static final byte[] CHECK = "check".getBytes(StandardCharsets.US_ASCII);

    /** Decoders put it in the place of bytes that they do not understand. */
    private static final String REPLACEMENT = "\uFFFD";

    private static final String MANGLED_ADVICE =
            " Some bytes of the given passphrase are no UTF-8, or the locale has lost them: set " + VARIABLE
                    + " as UTF-8, and start Java in a UTF-8 locale, such as LC_ALL=C.UTF-8.";

    /** The true text, followed by what locales make of it. Empty without a passphrase. */
    private final List<String> forms;

    private String lastForm;
    private byte[] lastSalt;
    private int lastIterations;
    private byte[] lastKey;

    private Passphrase(List<String> forms) {
        this.forms = forms;
    }

    public static Passphrase of(String text) {
        return of(text.getBytes(StandardCharsets.UTF_8), text);
    }

    /** A file with a secret often ends with a line break, and keyboards compose accents in different ways. */
    static Passphrase of(byte[] bytes, String decodedByJvm) {
        String utf8 = new String(bytes, StandardCharsets.UTF_8);
        // Bytes in the charset of the locale have lost nothing.
        String text = utf8.contains(REPLACEMENT) ? decodedByJvm : utf8;
        if (text.isBlank()) {
            throw BackupDirectory.refused(
                    VARIABLE + " is empty: set a passphrase, or remove it for backups without encryption.");
        }
        String posix = new String(bytes, StandardCharsets.US_ASCII);
        String latin1 = new String(bytes, StandardCharsets.ISO_8859_1);
        return new Passphrase(Stream.of(text, utf8, decodedByJvm, posix, latin1)
                .map(form -> Normalizer.normalize(form.strip(), Normalizer.Form.NFC))
                .distinct()
                .toList());
    }

    /** Whether this process has one, be it right or wrong. */
    public static boolean isGiven() {
        return System.getProperty(PROPERTY) != null || System.getenv(VARIABLE) != null;
    }

    /** Returns that of the system property or the environment, or {@link #NONE}. */
    public static Passphrase ofProcess() {
        String property = System.getProperty(PROPERTY);
        if (property != null) {
            return of(property);
        }
        String variable = System.getenv(VARIABLE);
        if (variable == null) {
            return NONE;
        }
        // Java decodes the environment with the charset of the locale.
        Charset charset = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"), StandardCharsets.UTF_8);
        return ofVariable(variable, charset, Path.of("/proc/self/environ"));
    }

    static Passphrase ofVariable(String decodedByJvm, Charset charset, Path environment) {
        try {
            for (String entry :
                    Files.readString(environment, StandardCharsets.ISO_8859_1).split("\0", -1)) {
                byte[] bytes = entry.substring(entry.indexOf('=') + 1).getBytes(StandardCharsets.ISO_8859_1);
                // The file shows the start of the process. A native launcher may have changed the variable since.
                if (entry.startsWith(VARIABLE + "=") && new String(bytes, charset).equals(decodedByJvm)) {
                    return of(bytes, decodedByJvm);
                }
            }
        } catch (IOException e) {
            // Only Linux has the file.
        }
        return of(decodedByJvm);
    }

    /**
     * Returns the seal of a new file, or null without a passphrase. Throws if the previous backup has another passphrase: a process with a
     * wrong setting must not write backups in plain, or with an unknown passphrase. The seal has a new salt if the previous backup has a
     * mangled form of this passphrase.
     *
     * @param previous the newest backup of the directory, or null
     */
    public Seal sealAfter(BackupFile previous) throws IOException {
        Seal last = previous == null ? null : previous.header().seal();
        if (last != null) {
            checkedKey(previous, " To change the passphrase, use another directory.");
        }
        return forms.isEmpty() ? null : nextSeal(last, ITERATIONS);
    }

    Seal nextSeal(Seal last, int iterations) {
        String text = forms.get(0);
        if (isMangled()) {
            throw BackupDirectory.refused("The passphrase cannot protect a new backup." + MANGLED_ADVICE);
        }
        if (last != null && text.equals(formOf(last))) {
            return new Seal(last.salt(), last.iterations(), last.check(), random());
        }
        byte[] salt = random();
        return new Seal(salt, iterations, check(key(text, salt, iterations)), random());
    }

    private boolean isMangled() {
        return forms.get(0).contains(REPLACEMENT);
    }

    /** Returns the cipher of a file that is being written with a seal of this passphrase, or null without a seal. */
    BlockCipher cipher(BackupFile.Header header) throws IOException {
        Seal seal = header.seal();
        // The key depends on the whole header, so no block can be read after a change of the header.
        return seal == null
                ? null
                : new BlockCipher(Digests.hmac(key(formOf(seal), seal.salt(), seal.iterations()), header.toBytes()));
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
        if (forms.isEmpty()) {
            throw BackupDirectory.refused(
                    "The backup " + file.path() + " is encrypted: set " + VARIABLE + " to its passphrase." + advice);
        }
        if (seal.iterations() < 1 || seal.iterations() > MAX_ITERATIONS) {
            throw new DamagedBackupException(file.path(), "is damaged at its beginning");
        }
        if (formOf(seal) == null) {
            throw BackupDirectory.refused("The backup " + file.path() + " has another passphrase: correct " + VARIABLE
                    + "." + (isMangled() ? MANGLED_ADVICE : advice));
        }
    }

    /** Returns the form that made the seal, or null. It tries the last form first, because the key of that form is cached. */
    synchronized String formOf(Seal seal) {
        return Stream.concat(Stream.ofNullable(lastForm), forms.stream())
                .distinct()
                .filter(form -> MessageDigest.isEqual(seal.check(), check(key(form, seal.salt(), seal.iterations()))))
                .findFirst()
                .orElse(null);
    }

    private synchronized byte[] key(String form, byte[] salt, int iterations) {
        if (!form.equals(lastForm) || iterations != lastIterations || !Arrays.equals(salt, lastSalt)) {
            try {
                lastKey = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                        .generateSecret(new PBEKeySpec(form.toCharArray(), salt, iterations, KEY_BITS))
                        .getEncoded();
            } catch (GeneralSecurityException e) {
                throw new IllegalStateException("this Java cannot derive a key with PBKDF2", e);
            }
            lastForm = form;
            lastSalt = salt;
            lastIterations = iterations;
        }
        return lastKey;
    }

    private static byte[] check(byte[] key) {
        return Arrays.copyOf(Digests.hmac(key, CHECK), Seal.FIELD_BYTES);
    }

    private static byte[] random() {
        byte[] bytes = new byte[Seal.FIELD_BYTES];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }
}
