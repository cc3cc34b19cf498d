package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.threads.Waits;
import org.jspecify.annotations.Nullable;

/** The response to one attempt. Each failure is a {@link BucketException} or an interrupt. Used by one thread. */
final class AwsResponse implements AutoCloseable {
    private static final int MAX_DOCUMENT_BYTES = 4 << 20;
    /** Completing a large upload can take several minutes. */
    private static final long MAX_DOCUMENT_NS = TimeUnit.MINUTES.toNanos(15);

    private static final int MIN_UPLOAD_BYTES_PER_TIMEOUT = 2 << 20;
    private static final Set<String> TRANSIENT_CODES =
            Set.of("RequestTimeout", "OperationAborted", "Throttling", "IDPCommunicationError", "InvalidIdentityToken");

    private final HttpResponse<?> head;
    private final TimedBody body = new TimedBody();
    private final long timeoutMs;
    private final String token;

    private AwsResponse(HttpResponse<Flow.Publisher<List<ByteBuffer>>> head, long timeoutMs, String token) {
        this.head = head;
        this.timeoutMs = timeoutMs;
        this.token = token;
        head.body().subscribe(body);
    }

    /** Sends a request, and throws unless its status is a success. Messages omit the token, which a server may quote. */
    static AwsResponse to(HttpRequest.Builder builder, AwsSettings settings, long timeoutMs, String token)
            throws IOException {
        long sizeBytes = builder.build().bodyPublisher().orElseThrow().contentLength();
        // This timeout covers the upload, and ends with the headers of the response.
        Duration timeout = Duration.ofMillis(timeoutMs + timeoutMs * sizeBytes / MIN_UPLOAD_BYTES_PER_TIMEOUT);
        HttpRequest request = builder.timeout(timeout).build();
        HttpClient client = SharedHttpClient.of(settings);
        AwsResponse response;
        try {
            response = new AwsResponse(await(client.sendAsync(request, BodyHandlers.ofPublisher())), timeoutMs, token);
        } catch (IOException e) {
            throw broken(request.uri(), e);
        } catch (InterruptedException e) {
            throw BucketClient.interrupted();
        }
        if (response.head.statusCode() / 100 != 2) {
            throw response.refusal(XmlElement.parse(response.finish()));
        }
        return response;
    }

    /** The timeout of the request relies on a thread of the client, which a full heap may have ended. */
    private static <T> T await(CompletableFuture<T> response) throws IOException, InterruptedException {
        try {
            return Waits.result(response);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
        } finally {
            response.cancel(true);
        }
    }

    String header(String name) {
        return head.headers().firstValue(name).orElse("");
    }

    /** Returns a buffer with the next bytes of the body, or null at its end. */
    @Nullable
    ByteBuffer next() throws IOException {
        try {
            return body.next(timeoutMs);
        } catch (IOException e) {
            throw broken(head.uri(), e);
        } catch (InterruptedException e) {
            throw BucketClient.interrupted();
        }
    }

    /** Returns the rest of a short body, and releases the connection. */
    String finish() throws IOException {
        long startNs = System.nanoTime();
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        try {
            for (ByteBuffer buffer = next(); buffer != null; buffer = next()) {
                if (all.size() > MAX_DOCUMENT_BYTES || System.nanoTime() - startNs > MAX_DOCUMENT_NS) {
                    throw BucketException.unexpected("does not end");
                }
                byte[] bytes = new byte[buffer.remaining()];
                buffer.get(bytes);
                all.writeBytes(bytes);
            }
            return all.toString(UTF_8);
        } finally {
            close();
        }
    }

    XmlElement document(String rootName) throws IOException {
        XmlElement root = XmlElement.parse(finish());
        if (!root.is(rootName)) {
            throw root.is("Error") ? refusal(root) : BucketException.unexpected("is no " + rootName);
        }
        return root;
    }

    private BucketException refusal(XmlElement root) {
        XmlElement error = root.is("Error") ? root : root.child("Error");
        int status = head.statusCode();
        String code = error.text("Code");
        // An error with the status 200 happened after the server had accepted the request.
        boolean isTransient = (status >= 500 && status != 501)
                || Set.of(200, 408, 429).contains(status)
                || TRANSIENT_CODES.contains(code);
        String region = head.headers().firstValue("x-amz-bucket-region").orElse(error.text("Region"));
        String remedy = switch (status / 100 == 3 ? "Redirect" : code) {
            case "Redirect", "AuthorizationHeaderMalformed", "IllegalLocationConstraintException" ->
                "check AWS_REGION and AWS_ENDPOINT_URL";
            case "InvalidObjectState" -> "bring the file back from its archive class";
            case "NoSuchBucket" -> "create the bucket, or correct its name";
            case "NoSuchUpload" -> "check that no other process writes backups there, and try again";
            case "InvalidAccessKeyId", "SignatureDoesNotMatch" -> "check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
            case "ExpiredToken", "InvalidToken" -> "renew the credentials";
            case "RequestTimeTooSkewed" -> "correct the clock of this machine";
            case "AccessDenied" ->
                "check the permissions of the credentials, and whether the policy of the bucket needs FLOTILLA_S3_ENCRYPTION";
            default -> isTransient ? "try again later" : "check the bucket and the AWS_ variables";
        };
        String detail = error.text("Message");
        detail = (token.isEmpty() ? detail : detail.replace(token, "***")).replaceAll("\\s+", " ");
        String cause = head.uri().getAuthority() + " answered " + head.request().method() + " with "
                + (status + " " + code).strip() + (detail.isEmpty() ? "" : String.format(" (%.400s)", detail));
        BucketException refusal = new BucketException(cause + "; " + remedy, code, isTransient);
        refusal.region = region.matches("[a-z0-9]+(-[a-z0-9]+)*") ? region : "";
        return refusal;
    }

    private static BucketException broken(URI uri, IOException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof CertificateException) {
                return new BucketException(
                        "the certificate of " + uri.getAuthority() + " is not accepted (" + cause.getMessage()
                                + "); check the host name, or set AWS_CA_BUNDLE to the file of its authority");
            }
        }
        // The HTTP client gives no message if it cannot connect.
        String reason = Objects.toString(failure.getMessage(), "unknown host, or refused");
        String cause = "the connection to " + uri.getAuthority() + " failed (" + reason + ")";
        return new BucketException(cause + "; check the network, AWS_ENDPOINT_URL and AWS_REGION", "", true);
    }

    @Override
    public void close() {
        body.cancel();
    }
}
