package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.flotilladb.base.Digests;

/** Finds the keys of this process, and signs requests with Signature Version 4. Immutable. */
final class AwsCredentials {
    private static final String ALGORITHM = "AWS4-HMAC-SHA256";
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

    private final String keyId;
    private final String secret;
    final String token;

    AwsCredentials(String keyId, String secret, String token) throws BucketException {
        // The HTTP client would quote an invalid header in its exception.
        if (keyId.isEmpty() || secret.isEmpty() || !(keyId + token).matches("[ -~]+")) {
            throw new BucketException("the credentials are incomplete or have invalid characters; "
                    + "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN");
        }
        this.keyId = keyId;
        this.secret = secret;
        this.token = token;
    }

    static AwsCredentials of(AwsSettings settings, long timeoutMs) throws IOException {
        String keyId = settings.get("aws.accessKeyId", "AWS_ACCESS_KEY_ID");
        String secret = settings.get("aws.secretAccessKey", "AWS_SECRET_ACCESS_KEY");
        return keyId.isEmpty() && secret.isEmpty()
                ? RoleKeys.of(settings, timeoutMs)
                : new AwsCredentials(keyId, secret, settings.get("aws.sessionToken", "AWS_SESSION_TOKEN"));
    }

    /** Returns all headers to send. The given ones have names in lower case, and the query is from {@link #query}. */
    Map<String, String> sign(
            String method, URI uri, Map<String, String> given, ByteBuffer body, String region, Instant now) {
        String time = TIME.format(now);
        String bodyHash = sha256(body);
        Map<String, String> headers = new TreeMap<>(given);
        // The HTTP client writes this header itself, and omits a default port.
        boolean omitsPort = uri.getPort() == (uri.getScheme().equals("https") ? 443 : 80);
        headers.put("host", omitsPort ? uri.getHost() : uri.getRawAuthority());
        headers.put("x-amz-date", time);
        headers.put("x-amz-content-sha256", bodyHash);
        if (!token.isEmpty()) {
            headers.put("x-amz-security-token", token);
        }
        StringBuilder lines = new StringBuilder();
        headers.forEach((name, value) -> lines.append(name + ":" + value + "\n"));
        String names = String.join(";", headers.keySet());
        String query = Objects.toString(uri.getRawQuery(), "");
        String request = String.join("\n", method, uri.getRawPath(), query, lines, names, bodyHash);
        String scope = time.substring(0, 8) + "/" + region + "/s3/aws4_request";
        byte[] key = ("AWS4" + secret).getBytes(UTF_8);
        for (String part : scope.split("/", -1)) {
            key = Digests.hmac(key, part.getBytes(UTF_8));
        }
        String signed = String.join("\n", ALGORITHM, time, scope, sha256(UTF_8.encode(request)));
        byte[] signature = Digests.hmac(key, signed.getBytes(UTF_8));
        String fields = " Credential=" + keyId + "/" + scope + ", SignedHeaders=" + names + ", Signature=";
        headers.put("authorization", ALGORITHM + fields + HexFormat.of().formatHex(signature));
        headers.remove("host");
        return headers;
    }

    /** Encodes and orders parameters as the signature requires. */
    static String query(Map<String, String> parameters) {
        return parameters.entrySet().stream()
                .sorted(Map.Entry.comparingByKey())
                .map(each -> each.getKey() + "=" + encode(each.getValue()))
                .collect(Collectors.joining("&"));
    }

    static String encode(String text) {
        String asInForms = URLEncoder.encode(text, UTF_8);
        return asInForms.replace("+", "%20").replace("*", "%2A").replace("%7E", "~");
    }

    private static String sha256(ByteBuffer bytes) {
        MessageDigest digest = Digests.sha256();
        digest.update(bytes.duplicate());
        return HexFormat.of().formatHex(digest.digest());
    }
}
