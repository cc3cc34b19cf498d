package org.flotilladb.engine.internal.feature.backup.s3;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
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

    /** The same settings for a bucket in another region than the application. */
    AwsSettings inRegion(String region) {
        return new AwsSettings(name -> name.equals("aws.region") ? region : properties.apply(name), variables);
    }

    /** For a bucket whose policy demands that each upload asks for encryption. */
    Map<String, String> encryptionHeaders() throws BucketException {
        String[] parts = get("flotilla.s3_encryption", "FLOTILLA_S3_ENCRYPTION").split("=", 2);
        if (!String.join("=", parts).matches("(AES256|aws:kms(:dsse)?(=[!-~]+)?)?")) {
            throw new BucketException("FLOTILLA_S3_ENCRYPTION is invalid; set it to AES256, aws:kms or aws:kms=KEY");
        }
        String header = "x-amz-server-side-encryption";
        return parts.length > 1
                ? Map.of(header, parts[0], header + "-aws-kms-key-id", parts[1])
                : parts[0].isEmpty() ? Map.of() : Map.of(header, parts[0]);
    }

    /** Where the agent of ECS or of EKS Pod Identity hands out keys, or an empty text. */
    String containerUrl() throws BucketException {
        String path = get("aws.containerCredentialsPath", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
        String url = path.isEmpty()
                ? get("aws.containerCredentialsFullUri", "AWS_CONTAINER_CREDENTIALS_FULL_URI")
                : "http://169.254.170.2" + path;
        // Without TLS, the token and the keys must not leave the machine.
        String local = "localhost|127(\\.\\d+){3}|169\\.254\\.170\\.23?|\\[::1]|\\[fd00:ec2::23]";
        if (!url.isEmpty()
                && !(isEndpoint(url.replaceFirst("\\?[\\w=&.-]*$", ""))
                        && (url.startsWith("https:")
                                || URI.create(url).getHost().matches(local)))) {
            throw new BucketException(
                    "the address in AWS_CONTAINER_CREDENTIALS_ is invalid; it needs https, a loopback address, or that of the agent of ECS or EKS");
        }
        return url;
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
