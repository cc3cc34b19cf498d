package org.flotilladb.engine.internal.feature.backup.s3;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The variables and system properties that Amazon's tools use. Each call reads them again. A missing value is empty. */
record AwsSettings(Function<String, @Nullable String> properties, Function<String, @Nullable String> variables) {
    static final AwsSettings OF_PROCESS = new AwsSettings(System::getProperty, System::getenv);

    private static final int DEFAULT_ATTEMPTS = 8;

    /** Strips the value, because a secret that was made from a file often ends with a line break. */
    String get(String property, String variable) {
        String value = properties.apply(property);
        value = value == null ? variables.apply(variable) : value;
        return value == null ? "" : value.strip();
    }

    String region() throws BucketException {
        String region = get("aws.region", "AWS_REGION");
        region = region.isEmpty() ? get("aws.region", "AWS_DEFAULT_REGION") : region;
        if (!region.matches("([A-Za-z0-9]+(-[A-Za-z0-9]+)*)?")) {
            throw new BucketException("AWS_REGION is invalid; set it to a name such as eu-west-1");
        }
        return region.isEmpty() ? "us-east-1" : region;
    }

    int maxAttempts() throws BucketException {
        String attempts = get("aws.maxAttempts", "AWS_MAX_ATTEMPTS");
        if (!attempts.matches("([1-9][0-9]{0,2})?")) {
            throw new BucketException("AWS_MAX_ATTEMPTS is invalid; set it to a number from 1 to 999");
        }
        return attempts.isEmpty() ? DEFAULT_ATTEMPTS : Integer.parseInt(attempts);
    }

    /** The address of a bucket, without a slash at its end. */
    String bucketUrl(String bucket) throws BucketException {
        String endpoint = endpoint("aws.endpointUrlS3", "AWS_ENDPOINT_URL_S3");
        if (!endpoint.isEmpty()) {
            return endpoint + "/" + bucket;
        }
        // Amazon's certificates do not cover the names of buckets with a period.
        return bucket.matches("[a-z0-9-]+") ? amazonUrl(bucket + ".s3") : amazonUrl("s3") + "/" + bucket;
    }

    String tokenServiceUrl() throws BucketException {
        String endpoint = endpoint("aws.endpointUrlSts", "AWS_ENDPOINT_URL_STS");
        return (endpoint.isEmpty() ? amazonUrl("sts") : endpoint) + "/";
    }

    private String amazonUrl(String service) throws BucketException {
        return "https://" + service + "." + region() + ".amazonaws.com" + (region().startsWith("cn-") ? ".cn" : "");
    }

    private String endpoint(String property, String variable) throws BucketException {
        String own = get(property, variable);
        String url = own.isEmpty() ? get("aws.endpointUrl", "AWS_ENDPOINT_URL") : own;
        if (!url.isEmpty() && !isEndpoint(url)) {
            throw new BucketException((own.isEmpty() ? "AWS_ENDPOINT_URL" : variable)
                    + " is invalid; write it as https://host or http://host:port, without credentials or underscores");
        }
        return url.replaceFirst("/+$", "");
    }

    private static boolean isEndpoint(String url) {
        try {
            URI uri = new URI(url);
            return url.matches("https?://[^@?#]+") && uri.getHost() != null && uri.getPort() <= 0xFFFF;
        } catch (URISyntaxException e) {
            return false;
        }
    }
}
