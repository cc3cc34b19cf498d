package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BucketPlaceTest extends BucketContract {
    private final FakeBucket bucket = new FakeBucket();
    private final Map<String, String> properties = new HashMap<>(bucket.properties());
    private final Map<String, String> variables = new HashMap<>();
    private final BucketPlace place = place("backups", "shop/");

    BucketPlaceTest() throws IOException {}

    @AfterEach
    void stop() {
        bucket.close();
    }

    @Override
    AwsSettings settings() {
        return new AwsSettings(properties::get, variables::get);
    }

    @Test
    void locationIsParsedAndNeverQuoted() {
        assertEquals("s3://abc/x %20", BucketPlace.of("S3://abc/x %20/").toString());
        assertEquals("s3://abc/file", BucketPlace.of("s3://abc").locate("file"));
        assertTrue(place.contains(place) && place.contains(BucketPlace.of("s3://backups/shop/old")));
        assertFalse(place.contains(BucketPlace.of("s3://backups/shop2")));
        for (String bad :
                List.of("", "/", "Abc", "id:hush/x@abc", "abc:9000", "abc/x?hush", "abc//", "abc/../x", "abc/.")) {
            Exception refusal = assertThrows(IllegalArgumentException.class, () -> BucketPlace.of("s3://" + bad));
            assertFalse(refusal.getMessage().contains("hush"));
        }
    }

    @Test
    void settingsChooseTheAddress() throws IOException {
        properties.clear();
        variables.put("AWS_DEFAULT_REGION", "eu-west-1\n");
        assertEquals("https://abc.s3.eu-west-1.amazonaws.com", settings().bucketUrl("abc"));
        properties.put("aws.region", "cn-north-1");
        assertEquals("https://s3.cn-north-1.amazonaws.com.cn/a.c", settings().bucketUrl("a.c"));
        variables.put("AWS_ENDPOINT_URL", "http://id:hush@localhost");
        assertFails("AWS_ENDPOINT_URL is invalid", () -> settings().bucketUrl("abc"));
        variables.put("AWS_ENDPOINT_URL_S3", "http://localhost/\r\n");
        assertEquals("http://localhost/abc", settings().bucketUrl("abc"));
    }

    @Test
    void badCredentialsFailBeforeAnyRequest() {
        properties.put("aws.sessionToken", "hush\nhush");
        assertFails("invalid characters", place::list);
        properties.keySet().removeIf(name -> name.contains("Key"));
        assertFails("no credentials", place::list);
        assertEquals(List.of(), bucket.requests());
    }

    @Test
    void webIdentityIsCachedAndRenewedWithTheCurrentToken(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "hush\n");
        properties.keySet().removeIf(name -> name.contains("Key"));
        variables.putAll(Map.of("AWS_ROLE_ARN", "arn:role", "AWS_WEB_IDENTITY_TOKEN_FILE", file.toString()));
        String denial =
                "<ErrorResponse><Error><Code>AccessDenied</Code><Message>hush</Message></Error></ErrorResponse>";
        bucket.inject("POST", 1, FakeBucket.answer(403, denial));
        assertFails("arn:role cannot be assumed", place::list);
        List<String> tokens = new CopyOnWriteArrayList<>();
        bucket.inject("POST", 9, (fake, exchange) -> {
            tokens.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8).replaceFirst(".*Token=", ""));
            String keys = """
                    <AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
                    <AccessKeyId>id</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
                    <SessionToken>session</SessionToken><Expiration>%s</Expiration>
                    </Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>
                    """.formatted(Instant.now().plusSeconds(tokens.size() == 1 ? 60 : 86_400));
            FakeBucket.answer(200, keys).handle(fake, exchange);
        });
        place.list();
        Files.writeString(file, "second");
        place.list();
        bucket.inject("GET", 1, (fake, exchange) -> {
            tokens.add(exchange.getRequestHeaders().getFirst("x-amz-security-token"));
            FakeBucket.error(503, "SlowDown").handle(fake, exchange);
        });
        place.list();
        assertEquals(List.of("hush", "second", "session"), tokens);
    }

    @Test
    void onlyACompleteListingIsEmpty() throws IOException {
        String empty = "<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>";
        for (FakeBucket.Fault fault : List.of(
                FakeBucket.error(403, "AccessDenied"),
                FakeBucket.error(404, "NoSuchKey"),
                FakeBucket.answer(301, empty),
                FakeBucket.answer(200, ""),
                FakeBucket.answer(200, "<html/>"),
                FakeBucket.answer(200, "<ListBucketResult/>"),
                FakeBucket.answer(200, empty.replace("false", "true")),
                FakeBucket.answer(200, empty.substring(0, 55)),
                FakeBucket.answer(200, "<!DOCTYPE x [<!ENTITY e 'false'>]>" + empty.replace("false", "&e;")))) {
            bucket.inject("GET", 1, fault);
            assertFails("; check", place::list);
        }
        bucket.objects().put("shop/", new byte[0]);
        bucket.useInThisProcess();
        assertEquals(List.of(), BucketPlace.of(bucket.location("shop")).list());
    }

    @Test
    void transientFailuresAreRetriedUpToTheLimit() throws IOException {
        bucket.inject("PUT", 4, FakeBucket.error(429, "SlowDown"));
        assertFails("try again later", () -> write(place, "one", SMALL));
        assertEquals(3, bucket.requests().size());
        bucket.inject("PUT", 1, FakeBucket.LOST_RESPONSE);
        write(place, "one", SMALL);
        assertArrayEquals(SMALL, bucket.objects().get("shop/one"));
    }

    @Test
    void webPageIsNeitherAnUploadNorARange() {
        bucket.inject("", 3, FakeBucket.answer(200, "<html/>"));
        assertFails("no ETag", () -> write(place, "one", SMALL));
        assertFails("requested bytes 2-6", () -> place.read("one", 2, 5));
    }

    @Test
    void completionSucceedsOnlyIfTheObjectIsFromThisUpload() throws IOException {
        byte[] content = Arrays.copyOf(SMALL, BucketUpload.PART_BYTES + 1);
        bucket.inject("PUT.*partNumber=2", 1, FakeBucket.error(500, "InternalError"));
        bucket.inject("POST.*uploadId", 1, FakeBucket.error(200, "InternalError"));
        bucket.inject("POST.*uploadId", 1, FakeBucket.LOST_RESPONSE);
        write(place, "one", content);
        assertArrayEquals(content, bucket.objects().get("shop/one"));
        bucket.inject("POST.*uploadId", 3, FakeBucket.error(200, "InternalError"));
        assertFails("InternalError", () -> write(place, "one", content));
        assertEquals(List.of(), bucket.unfinishedKeys());
    }

    @Test
    void fileIsNotPublishedAfterAFailedWrite() throws IOException {
        bucket.inject("POST", 1, FakeBucket.error(403, "AccessDenied"));
        try (BackupPlace.NewFile file = place.create("one")) {
            assertFails("permissions", () -> file.content().write(new byte[BucketUpload.PART_BYTES + 1]));
            assertFails("has failed", file::publish);
        }
    }

    @Test
    void onlyMatchingUploadsDirectlyBelowThePrefixAreDiscarded() throws IOException {
        List.of("old", "shop/old", "shop/other", "shop/x/old").forEach(bucket::beginUpload);
        bucket.inject("GET", 1, FakeBucket.error(403, "AccessDenied"));
        try (BackupPlace.NewFile file = place.create("one")) {
            file.discardOthers(name -> true);
            file.discardOthers(name -> name.endsWith("old"));
        }
        assertEquals(List.of("old", "shop/other", "shop/x/old"), bucket.unfinishedKeys());
    }

    @Test
    void downloadResumesUnlessTheFileWasReplaced() throws IOException {
        byte[] content = random(400_000);
        bucket.objects().put("shop/one", content);
        bucket.inject("GET", 2, FakeBucket.BROKEN_BODY);
        assertArrayEquals(Arrays.copyOfRange(content, 5, 399_005), read(place, "one", 5, 399_000));
        bucket.inject("GET", 1, FakeBucket.BROKEN_BODY);
        try (InputStream in = place.read("one", 0, content.length)) {
            bucket.objects().put("shop/one", new byte[content.length]);
            assertFails("was replaced", in::readAllBytes);
        }
    }

    @Test
    void stalledServerTimesOut() {
        properties.put("aws.maxAttempts", "1");
        BucketPlace impatient = new BucketPlace(new BucketClient("backups", settings(), 50, 0), "");
        bucket.inject("GET", 9, FakeBucket.STALLED_BODY);
        assertFails("timed out", impatient::list);
        bucket.inject("PUT", 9, (fake, exchange) -> {});
        assertFails("timed out", () -> write(impatient, "one", new byte[6 << 20]));
    }

    @Test
    void interruptEndsRequestsAndDownloads() throws IOException {
        Thread caller = Thread.currentThread();
        bucket.inject("GET", 1, (fake, exchange) -> caller.interrupt());
        assertThrows(InterruptedIOException.class, place::list);
        assertTrue(Thread.interrupted());
        bucket.objects().put("shop/one", SMALL);
        bucket.inject("GET.*one", 1, FakeBucket.STALLED_BODY);
        try (InputStream in = place.read("one", 0, 10)) {
            caller.interrupt();
            assertThrows(InterruptedIOException.class, in::readAllBytes);
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void uploadsHaveAChecksumAndAskForEncryption() throws IOException {
        variables.put("FLOTILLA_S3_ENCRYPTION", "aws:kms=alias/shop");
        List<String> seen = new CopyOnWriteArrayList<>();
        bucket.inject("PUT", 1, (fake, exchange) -> {
            Stream.of("content-md5", "x-amz-server-side-encryption", "x-amz-server-side-encryption-aws-kms-key-id")
                    .forEach(name -> seen.add(exchange.getRequestHeaders().getFirst(name)));
            FakeBucket.LOST_RESPONSE.handle(fake, exchange);
        });
        // The retention of the bucket refuses the second attempt.
        bucket.inject("PUT", 9, FakeBucket.error(403, "RetentionPolicyNotMet"));
        write(place, "one", "abc".getBytes(UTF_8));
        assertEquals(List.of("kAFQmDzST7DWlj99KOF/cg==", "aws:kms", "alias/shop"), seen);
        assertFails("RetentionPolicyNotMet", () -> write(place, "one", SMALL));
        variables.put("FLOTILLA_S3_ENCRYPTION", "yes");
        assertFails("FLOTILLA_S3_ENCRYPTION is invalid", () -> write(place, "two", SMALL));
    }

    @Test
    void clientSignsForTheRegionThatTheServerNames() throws IOException {
        properties.put("aws.maxAttempts", "1");
        bucket.inject("DELETE", 9, (fake, exchange) -> {
            exchange.getResponseHeaders().set("x-amz-bucket-region", "eu-north-1");
            boolean fits =
                    exchange.getRequestHeaders().getFirst("authorization").contains("/eu-north-1/");
            FakeBucket.answer(fits ? 204 : 301, "").handle(fake, exchange);
        });
        place.delete("one");
        place.delete("two");
        assertEquals(3, bucket.requests().size());
    }

    @Test
    void keysOfAContainerOutlastAFailedRenewal(@TempDir Path directory) throws IOException {
        properties.keySet().removeIf(name -> name.contains("Key"));
        variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", properties.get("aws.endpointUrl") + "/agent");
        variables.put(
                "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
                Files.writeString(directory.resolve("token"), "hush\n").toString());
        bucket.inject("GET /agent", 1, FakeBucket.answer(200, "<html/>"));
        assertFails("is no JSON", place::list);
        bucket.inject("GET /agent", 1, (fake, exchange) -> {
            String keys = "{'AccessKeyId': 'id', 'SecretAccessKey': 's', 'Token': 't', 'Expiration': '"
                    + Instant.now().plusSeconds(600) + "'}";
            FakeBucket.answer(
                            "hush".equals(exchange.getRequestHeaders().getFirst("authorization")) ? 200 : 401,
                            keys.replace('\'', '"'))
                    .handle(fake, exchange);
        });
        bucket.inject("GET /agent", 9, FakeBucket.error(403, "AccessDenied"));
        assertEquals(place.list(), place.list());
        assertEquals(3, bucket.requests().stream().filter("GET /agent"::equals).count());
    }

    /** No request is sent. */
    @Test
    void agentOfAContainerIsLocalOrHasTls() throws IOException {
        variables.put("AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://keys.example/v1");
        assertFails("needs https", () -> settings().containerUrl());
        variables.put("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "/v2/credentials/1");
        assertEquals("http://169.254.170.2/v2/credentials/1", settings().containerUrl());
    }
}
