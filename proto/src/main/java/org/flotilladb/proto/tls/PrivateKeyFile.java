package org.flotilladb.proto.tls;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a private key from a PEM file in the formats PKCS#8, PKCS#1 (RSA) and SEC1 (EC). The JDK reads only the first. */
public final class PrivateKeyFile {
    private static final Pattern PEM =
            Pattern.compile("-----BEGIN (RSA |EC |)PRIVATE KEY-----([A-Za-z0-9+/=\\s]*)-----END \\1PRIVATE KEY-----");

    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final byte[] VERSION_0 = {0x02, 1, 0};

    private PrivateKeyFile() {}

    /**
     * @param publicKey of the certificate; it determines the algorithm
     * @throws CertificateException if the file has no key for this algorithm
     */
    public static PrivateKey read(Path file, PublicKey publicKey) throws IOException {
        String text = Files.readString(file, StandardCharsets.ISO_8859_1);
        Matcher pem = PEM.matcher(text);
        if (!pem.find()) {
            throw new CertificateException(
                    text.contains("ENCRYPTED")
                            ? "The key in " + file + " has a password: remove it with openssl pkey -in " + file
                                    + " -out NEW.key"
                            : "The file " + file
                                    + " contains no PRIVATE KEY in PEM format: use PKCS#8, PKCS#1 or SEC1.");
        }
        try {
            byte[] key = Base64.getMimeDecoder().decode(pem.group(2));
            return KeyFactory.getInstance(publicKey.getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(pem.group(1).isEmpty() ? key : toPkcs8(key, publicKey)));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new CertificateException(
                    "The key " + file + " is damaged or does not belong to its certificate, which is for an "
                            + publicKey.getAlgorithm() + " key.",
                    e);
        }
    }

    /** PKCS#8 wraps the other formats with the identifier of the algorithm, which is also the first element of the public key. */
    private static byte[] toPkcs8(byte[] key, PublicKey publicKey) {
        byte[] info = publicKey.getEncoded();
        int start = info[1] < 0 ? 2 + (info[1] & 0x7f) : 2;
        // The identifiers of RSA and of named curves are shorter than 128 bytes, so their length has one byte.
        byte[] algorithm = Arrays.copyOfRange(info, start, start + 2 + info[start + 1]);
        return element(SEQUENCE, VERSION_0, algorithm, element(OCTET_STRING, key));
    }

    /** Encodes an element of DER with less than 64 KB. */
    private static byte[] element(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length > 0xff) {
            out.write(0x82);
            out.write(length >> 8);
        } else if (length > 0x7f) {
            out.write(0x81);
        }
        out.write(length);
        Arrays.stream(parts).forEach(out::writeBytes);
        return out.toByteArray();
    }
}
