package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AwsCredentialsTest {
    /** From the Amazon S3 API Reference, "Signature Calculations for the Authorization Header: Transferring Payload in a Single Chunk". */
    @Test
    void signaturesEqualAmazonsExamples() throws IOException {
        assertEquals(
                "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
                signature("GET", "/test.txt", Map.of("range", "bytes=0-9"), ""));
        var headers = Map.of("date", "Fri, 24 May 2013 00:00:00 GMT", "x-amz-storage-class", "REDUCED_REDUNDANCY");
        assertEquals(
                "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
                signature("PUT", "/" + AwsCredentials.encode("test$file.text"), headers, "Welcome to Amazon S3."));
        assertEquals(
                "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543",
                signature("GET", ":443/?lifecycle=", Map.of(), ""));
        assertEquals(
                "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
                signature("GET", "/?" + AwsCredentials.query(Map.of("prefix", "J", "max-keys", "2")), Map.of(), ""));
    }

    private static String signature(String method, String rest, Map<String, String> headers, String body)
            throws IOException {
        URI uri = URI.create("https://examplebucket.s3.amazonaws.com" + rest);
        return new AwsCredentials("AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", "")
                .sign(method, uri, headers, UTF_8.encode(body), "us-east-1", Instant.parse("2013-05-24T00:00:00Z"))
                .get("authorization")
                .replaceFirst(".*Signature=", "");
    }
}
