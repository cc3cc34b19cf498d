package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.h2.util.json.JSONObject;
import org.h2.util.json.JSONString;
import org.h2.util.json.JSONStringSource;
import org.h2.util.json.JSONValue;
import org.h2.util.json.JSONValueTarget;
import org.jspecify.annotations.Nullable;

/**
 * The temporary keys of a role, from the web identity of a pod or from the agent of a container. Thread-safe.
 *
 * @param source the settings that have led to them
 */
record RoleKeys(List<String> source, AwsCredentials credentials, Instant expiration, Instant renewal) {
    /** The keys of a role last an hour, and Amazon accepts a clock that is wrong by 15 minutes. */
    private static final Duration RENEWAL_MARGIN = Duration.ofMinutes(20);

    private static final Duration RENEWAL_PAUSE = Duration.ofSeconds(30);

    private static volatile @Nullable RoleKeys last;

    static AwsCredentials of(AwsSettings settings, long timeoutMs) throws IOException {
        String role = settings.get("aws.roleArn", "AWS_ROLE_ARN");
        String file = settings.get("aws.webIdentityTokenFile", "AWS_WEB_IDENTITY_TOKEN_FILE");
        boolean isWeb = !role.isEmpty() && !file.isEmpty();
        String url = isWeb ? settings.tokenServiceUrl() : settings.containerUrl();
        if (url.isEmpty()) {
            throw new BucketException(
                    "this process has no credentials; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give its pod or container a role");
        }
        List<String> source = List.of(url, role, file);
        RoleKeys known = last;
        known = known != null && known.source.equals(source) && Instant.now().isBefore(known.expiration) ? known : null;
        if (known != null && Instant.now().isBefore(known.renewal)) {
            return known.credentials;
        }
        try {
            HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url));
            UnaryOperator<String> fields = isWeb
                    ? assumeRole(request, role, file, settings, timeoutMs)
                    : askAgent(request, settings, timeoutMs);
            var keys = new AwsCredentials(
                    fields.apply("AccessKeyId"),
                    fields.apply("SecretAccessKey"),
                    fields.apply(isWeb ? "SessionToken" : "Token"));
            Instant expiration = Instant.parse(fields.apply("Expiration"));
            known = new RoleKeys(source, keys, expiration, expiration.minus(RENEWAL_MARGIN));
        } catch (BucketException | DateTimeParseException e) {
            if (known == null) {
                String cause = e instanceof BucketException
                        ? e.getMessage()
                        : "its keys have no valid expiration; check " + url;
                throw new BucketException(
                        "the role " + (isWeb ? role : "of the container") + " cannot be assumed: " + cause,
                        "",
                        e instanceof BucketException refusal && refusal.isTransient);
            }
            known = new RoleKeys(
                    source, known.credentials, known.expiration, Instant.now().plus(RENEWAL_PAUSE));
        }
        last = known;
        return known.credentials;
    }

    private static UnaryOperator<String> assumeRole(
            HttpRequest.Builder request, String role, String file, AwsSettings settings, long timeoutMs)
            throws IOException {
        String token = readToken(file, "AWS_WEB_IDENTITY_TOKEN_FILE");
        String form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=flotilla&"
                + AwsCredentials.query(Map.of("RoleArn", role, "WebIdentityToken", token));
        request.header("content-type", "application/x-www-form-urlencoded").POST(BodyPublishers.ofString(form));
        XmlElement response =
                AwsResponse.to(request, settings, timeoutMs, token).document("AssumeRoleWithWebIdentityResponse");
        return response.child("AssumeRoleWithWebIdentityResult").child("Credentials")::text;
    }

    private static UnaryOperator<String> askAgent(HttpRequest.Builder request, AwsSettings settings, long timeoutMs)
            throws IOException {
        String variable = "AWS_CONTAINER_AUTHORIZATION_TOKEN";
        String file = settings.get("aws.containerAuthorizationTokenFile", variable + "_FILE");
        String token = file.isEmpty()
                ? settings.get("aws.containerAuthorizationToken", variable)
                : readToken(file, variable + "_FILE");
        try {
            (token.isEmpty() ? request : request.header("authorization", token)).method("GET", BodyPublishers.noBody());
            JSONValue keys = JSONStringSource.parse(
                    AwsResponse.to(request, settings, timeoutMs, token).finish(), new JSONValueTarget());
            return name -> keys instanceof JSONObject object && object.getFirst(name) instanceof JSONString text
                    ? text.getString()
                    : "";
        } catch (IllegalArgumentException | IllegalStateException e) {
            // The message of the exception could quote the token.
            throw new BucketException(
                    "the token is invalid, or the response is no JSON; check the AWS_CONTAINER_ variables");
        }
    }

    private static String readToken(String file, String variable) throws BucketException {
        try {
            return Files.readString(Path.of(file)).strip();
        } catch (IOException | IllegalArgumentException e) {
            throw new BucketException(variable + " names no readable file; check path and permissions");
        }
    }
}
