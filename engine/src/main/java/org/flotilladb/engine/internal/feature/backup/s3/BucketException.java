package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.IOException;

/** A bucket cannot be used. The message gives cause and remedy, has no final period, and contains no secret. */
public final class BucketException extends IOException {
    private static final long serialVersionUID = 1;

    /** The server's name of the error, or empty. */
    final String code;

    final boolean isTransient;

    /** The region of the bucket if the server has named it, or empty. */
    String region = "";

    BucketException(String message) {
        this(message, "", false);
    }

    BucketException(String message, String code, boolean isTransient) {
        super(message);
        this.code = code;
        this.isTransient = isTransient;
    }

    static BucketException unexpected(String defect) {
        return new BucketException(
                "the server's response " + defect + "; check that AWS_ENDPOINT_URL names an S3 server");
    }
}
