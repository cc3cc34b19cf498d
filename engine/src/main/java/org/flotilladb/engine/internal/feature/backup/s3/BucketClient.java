package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Sends signed requests to a bucket, and repeats work that failed for a transient cause. Thread-safe.
 *
 * @param timeoutMs how long the server may be silent
 */
record BucketClient(String bucket, AwsSettings settings, long timeoutMs, long firstPauseMs) {
    private static final long MAX_PAUSE_MS = 20_000;

    /** Such a failure earns one more attempt. */
    private static final String OTHER_REGION = "OtherRegion";

    /** The regions that servers have named, by the address of the bucket. AWS_REGION also moves the other clients of an application. */
    private static final Map<String, String> REGIONS = new ConcurrentHashMap<>();

    interface Attempt<T> {
        T run() throws IOException;
    }

    <T> T retry(Attempt<T> attempt) throws IOException {
        long pauseMs = firstPauseMs;
        for (int count = 1; ; count++) {
            try {
                return attempt.run();
            } catch (BucketException e) {
                if (!e.isTransient || count >= settings.maxAttempts() + (e.code.equals(OTHER_REGION) ? 1 : 0)) {
                    throw e;
                }
            }
            try {
                TimeUnit.MILLISECONDS.sleep(ThreadLocalRandom.current().nextLong(pauseMs / 2, pauseMs + 1));
            } catch (InterruptedException e) {
                throw interrupted();
            }
            pauseMs = Math.min(2 * pauseMs, MAX_PAUSE_MS);
        }
    }

    static InterruptedIOException interrupted() {
        Thread.currentThread().interrupt();
        return new InterruptedIOException("the thread was interrupted");
    }

    AwsResponse send(String method, String key, Map<String, String> query, Map<String, String> headers)
            throws IOException {
        return send(method, key, query, headers, new byte[0], 0);
    }

    /** Makes one attempt. An empty key addresses the bucket. The caller finishes or closes the response. */
    AwsResponse send(
            String method,
            String key,
            Map<String, String> query,
            Map<String, String> headers,
            byte[] body,
            int sizeBytes)
            throws IOException {
        if (Thread.currentThread().isInterrupted()) {
            throw interrupted();
        }
        AwsCredentials credentials = AwsCredentials.of(settings, timeoutMs);
        AwsSettings located = settings.inRegion(REGIONS.getOrDefault(settings.bucketUrl(bucket), settings.region()));
        String url =
                located.bucketUrl(bucket) + "/" + AwsCredentials.encode(key).replace("%2F", "/");
        URI uri = URI.create(query.isEmpty() ? url : url + "?" + AwsCredentials.query(query));
        // The publisher for arrays would copy the whole body at once.
        var stream = BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body, 0, sizeBytes));
        var publisher = sizeBytes == 0 ? BodyPublishers.noBody() : BodyPublishers.fromPublisher(stream, sizeBytes);
        HttpRequest.Builder request = HttpRequest.newBuilder(uri).method(method, publisher);
        credentials
                .sign(method, uri, headers, ByteBuffer.wrap(body, 0, sizeBytes), located.region(), Instant.now())
                .forEach(request::header);
        try {
            return AwsResponse.to(request, settings, timeoutMs, credentials.token);
        } catch (BucketException e) {
            if (e.region.isEmpty() || e.region.equals(located.region())) {
                throw e;
            }
            REGIONS.put(settings.bucketUrl(bucket), e.region);
            throw new BucketException(String.valueOf(e.getMessage()), OTHER_REGION, true);
        }
    }

    /** Makes one attempt to open a part of an object. */
    AwsResponse get(String key, long offset, long endOffset) throws IOException {
        String range = offset + "-" + (endOffset - 1);
        AwsResponse response;
        try {
            response = send("GET", key, Map.of(), Map.of("range", "bytes=" + range));
        } catch (BucketException e) {
            throw e.code.equals("NoSuchKey") ? new NoSuchFileException("s3://" + bucket + "/" + key) : e;
        }
        String sent = response.header("content-range");
        // A server may ignore a range that covers the whole object.
        boolean fits = sent.isEmpty()
                ? offset == 0 && response.header("content-length").equals(Long.toString(endOffset))
                : sent.startsWith("bytes " + range + "/");
        if (!fits) {
            response.close();
            throw BucketException.unexpected("does not have the requested bytes " + range + " of " + key);
        }
        return response;
    }

    /** Returns a header of an object, or an empty text. */
    String header(String key, String name) throws IOException {
        return retry(() -> {
            try (AwsResponse response = send("HEAD", key, Map.of(), Map.of())) {
                response.finish();
                // A web server that has a page for each path gives itself away by the type.
                return response.header("content-type").startsWith("text/html") ? "" : response.header(name);
            } catch (BucketException e) {
                if (e.isTransient) {
                    throw e;
                }
                // Only a body tells a missing object from a missing bucket, and HEAD gets none.
                get(key, 0, 1).close();
                throw new BucketException(String.valueOf(e.getMessage()), e.code, true);
            }
        });
    }
}
