package org.flotilladb.engine.internal.feature.backup.s3;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;

/** Writes an object with one request, or in parts. It keeps one part in memory. Used by one thread. */
final class BucketUpload implements BackupPlace.NewFile {
    /** Cloudflare R2 needs parts of equal size, and the size of a backup is not known at its start. */
    static final int PART_BYTES = 32 << 20;

    private static final int MAX_PARTS = 10_000;
    private static final String WRITER_HEADER = "x-amz-meta-writer";

    private final BucketClient client;
    private final String prefix;
    private final String key;
    private final String writerId = UUID.randomUUID().toString();
    private final StringBuilder partsXml = new StringBuilder();
    private byte[] part = new byte[0];
    private int filledBytes;
    private int partCount;
    private String uploadId = "";
    private boolean isWritable = true;

    BucketUpload(BucketClient client, String prefix, String name) {
        this.client = client;
        this.prefix = prefix;
        this.key = prefix + name;
    }

    @Override
    public OutputStream content() {
        return new OutputStream() {
            @Override
            public void write(int value) throws IOException {
                append(ByteBuffer.wrap(new byte[] {(byte) value}));
            }

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                append(ByteBuffer.wrap(bytes, from, length));
            }
        };
    }

    private void append(ByteBuffer bytes) throws IOException {
        beginStep();
        while (bytes.hasRemaining()) {
            if (filledBytes == PART_BYTES) {
                sendPart();
            }
            if (partCount == MAX_PARTS) {
                throw new BucketException("the backup exceeds the limit of 312 GB for a bucket; use a directory");
            }
            if (filledBytes == part.length) {
                part = Arrays.copyOf(part, Math.max(1 << 16, 2 * part.length));
            }
            int count = Math.min(bytes.remaining(), part.length - filledBytes);
            bytes.get(part, filledBytes, count);
            filledBytes += count;
        }
        isWritable = true;
    }

    /** A write that throws leaves the upload unwritable, so that a file with a gap is never published. */
    private void beginStep() throws BucketException {
        if (!isWritable) {
            throw new BucketException("the upload of " + key + " has failed or ended; take the backup again");
        }
        isWritable = false;
    }

    private void sendPart() throws IOException {
        if (uploadId.isEmpty()) {
            uploadId = client.retry(this::initiate);
        }
        String number = Integer.toString(partCount + 1);
        String tag = client.retry(() -> put(Map.of("partNumber", number, "uploadId", uploadId)));
        String escaped = tag.replace("&", "&amp;").replace("<", "&lt;");
        partsXml.append("<Part><PartNumber>" + number + "</PartNumber><ETag>" + escaped + "</ETag></Part>");
        partCount++;
        filledBytes = 0;
    }

    private String initiate() throws IOException {
        AwsResponse response = client.send("POST", key, Map.of("uploads", ""), objectHeaders());
        // The server of rclone has another name for the root element than Amazon.
        return required(XmlElement.parse(response.finish()).text("UploadId"), "UploadId");
    }

    private Map<String, String> objectHeaders() throws BucketException {
        Map<String, String> headers = new HashMap<>(client.settings().encryptionHeaders());
        headers.put(WRITER_HEADER, writerId);
        return headers;
    }

    private String put(Map<String, String> query) throws IOException {
        Map<String, String> headers = query.isEmpty() ? objectHeaders() : new HashMap<>();
        try {
            // A bucket with Object Lock accepts no upload without a checksum.
            MessageDigest md5 = MessageDigest.getInstance("MD5");
            md5.update(part, 0, filledBytes);
            headers.put("content-md5", Base64.getEncoder().encodeToString(md5.digest()));
        } catch (NoSuchAlgorithmException e) {
            // Java in FIPS mode has no MD5. The signature protects the content anyway.
        }
        AwsResponse response = client.send("PUT", key, query, headers, part, filledBytes);
        response.finish();
        return required(response.header("etag"), "ETag");
    }

    private static String required(String value, String name) throws BucketException {
        if (value.isEmpty()) {
            throw BucketException.unexpected("to an upload has no " + name);
        }
        return value;
    }

    @Override
    public void publish() throws IOException {
        beginStep();
        if (!uploadId.isEmpty()) {
            sendPart();
        }
        try {
            client.retry(() -> uploadId.isEmpty() ? put(Map.of()) : complete());
        } catch (BucketException e) {
            // A locked bucket refuses the repetition of a request that has succeeded.
            if ((uploadId.isEmpty() && e.isTransient) || !isPublished()) {
                throw e;
            }
        }
        uploadId = "";
    }

    private XmlElement complete() throws IOException {
        byte[] body = ("<CompleteMultipartUpload>" + partsXml + "</CompleteMultipartUpload>").getBytes(UTF_8);
        Map<String, String> headers = Map.of("content-type", "application/xml");
        return client.send("POST", key, Map.of("uploadId", uploadId), headers, body, body.length)
                .document("CompleteMultipartUploadResult");
    }

    /** Recognizes a completion whose response was lost. The size would not do: an older object may have the same. */
    private boolean isPublished() throws IOException {
        try {
            return client.header(key, WRITER_HEADER).equals(writerId);
        } catch (BucketException | NoSuchFileException e) {
            return false;
        }
    }

    @Override
    public void discardOthers(Predicate<String> names) throws IOException {
        try {
            // One page has 1,000 uploads. The next backup discards the rest.
            AwsResponse response = client.send("GET", "", Map.of("uploads", "", "prefix", prefix), Map.of());
            for (XmlElement upload :
                    response.document("ListMultipartUploadsResult").children("Upload")) {
                String other = upload.text("Key");
                String name = other.substring(other.lastIndexOf('/') + 1);
                if (other.equals(prefix + name) && !upload.text("UploadId").equals(uploadId) && names.test(name)) {
                    abort(other, upload.text("UploadId"));
                }
            }
        } catch (BucketException e) {
            // The permission to list uploads is optional.
        }
    }

    private void abort(String uploadKey, String id) throws IOException {
        // Without an id, the request could delete the object.
        if (!id.isEmpty()) {
            client.send("DELETE", uploadKey, Map.of("uploadId", id), Map.of()).finish();
        }
    }

    @Override
    public void close() {
        isWritable = false;
        try {
            abort(key, uploadId);
        } catch (IOException e) {
            // The parts are invisible, and the next backup discards them.
        }
        uploadId = "";
    }
}
