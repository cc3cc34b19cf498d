package org.flotilladb.engine.internal.feature.backup.file;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PassphraseTest {
    private static final String TEXT = "Gr\u00f6\u00dfe";
    private static final String POSIX = "Gr\uFFFD\uFFFD\uFFFD\uFFFDe";
    private static final String LATIN_1 = "Gr\u00c3\u00b6\u00c3\u009fe";

    @TempDir
    Path directory;

    @Test
    void variableOpensAllEarlierFormsAndWritesTheTrueOneInEachLocale() throws Exception {
        byte[] bytes = (TEXT + "\n").getBytes(UTF_8);
        for (Charset locale : List.of(UTF_8, US_ASCII, ISO_8859_1, Charset.forName("KOI8-R"))) {
            Passphrase passphrase = Passphrase.ofVariable(new String(bytes, locale), locale, environment(bytes));
            for (String form : List.of(POSIX, TEXT, LATIN_1, new String(bytes, locale).strip())) {
                Seal last = earlierSeal(form, new byte[16]);
                assertEquals(form, passphrase.formOf(last));
                Seal next = passphrase.nextSeal(last, 1);
                assertEquals(form.equals(TEXT), Arrays.equals(last.salt(), next.salt()));
                assertArrayEquals(earlierSeal(TEXT, next.salt()).check(), next.check());
                assertNull(Passphrase.of("Gr\u00e4\u00e9e").formOf(next));
            }
        }
    }

    @Test
    void mangledPassphraseReadsButDoesNotWrite() throws Exception {
        assertOnlyReads(POSIX, Passphrase.of(POSIX));
        assertOnlyReads(POSIX, Passphrase.ofVariable(POSIX, US_ASCII, directory.resolve("missing")));
        Passphrase noUtf8 = Passphrase.of(TEXT.getBytes(ISO_8859_1), "Gr\uFFFD\uFFFDe");
        assertOnlyReads(TEXT, noUtf8);
        assertOnlyReads("Gr\uFFFD\uFFFDe", noUtf8);
    }

    @Test
    void variableThatChangedAfterTheStartHasItsNewValue() throws Exception {
        Seal seal = Passphrase.ofVariable("new", UTF_8, environment("old".getBytes(UTF_8)))
                .nextSeal(null, 1);
        assertArrayEquals(earlierSeal("new", seal.salt()).check(), seal.check());
    }

    private static void assertOnlyReads(String form, Passphrase passphrase) throws Exception {
        Seal seal = earlierSeal(form, new byte[16]);
        assertEquals(form, passphrase.formOf(seal));
        assertThrows(KeySpaceException.class, () -> passphrase.nextSeal(seal, 1));
        Exception refusal = assertThrows(KeySpaceException.class, () -> passphrase.sealAfter(null));
        assertTrue(refusal.getMessage().contains("LC_ALL=C.UTF-8"), refusal.getMessage());
    }

    private Path environment(byte[] value) throws IOException {
        String entries = "A=b\0FLOTILLA_BACKUP_PASSPHRASE=" + new String(value, ISO_8859_1) + "\0";
        return Files.writeString(directory.resolve("environ"), entries, ISO_8859_1);
    }

    /** PBKDF2 with one iteration is the HMAC of the salt and the number 1. */
    private static Seal earlierSeal(String form, byte[] salt) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(form.getBytes(UTF_8), mac.getAlgorithm()));
        mac.update(salt);
        mac.init(new SecretKeySpec(mac.doFinal(new byte[] {0, 0, 0, 1}), mac.getAlgorithm()));
        return new Seal(salt, 1, Arrays.copyOf(mac.doFinal("check".getBytes(UTF_8)), 16), new byte[16]);
    }
}
