package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;

/**
 * A prefix in a bucket. Apart from a missing file, each failure is a {@link BucketException}, or an {@link java.io.InterruptedIOException}
 * that leaves the thread interrupted. Thread-safe.
 */
public final class BucketPlace implements BackupPlace {
    private static final String SCHEME = "s3://";
    private static final long TIMEOUT_MS = 30_000;
    private static final long FIRST_PAUSE_MS = 100;
    private static final int MAX_PAGES = 1_000;

    private final BucketClient client;
    /** Empty, or ends with a slash. */
    private final String prefix;

    BucketPlace(BucketClient client, String prefix) {
        this.client = client;
        this.prefix = prefix;
    }

    /**
     * Parses {@code s3://bucket} or {@code s3://bucket/prefix}. The prefix is literal: {@code %20} is three characters.
     *
     * @throws IllegalArgumentException with a sentence that does not quote the location, which may contain a secret
     */
    public static BucketPlace of(String location) {
        require(location.regionMatches(true, 0, SCHEME, 0, SCHEME.length()), "must begin with s3://.");
        String path = location.substring(SCHEME.length()) + (location.endsWith("/") ? "" : "/");
        String bucket = path.substring(0, Math.max(0, path.indexOf('/')));
        require(
                !bucket.contains(":") && !bucket.contains("@") && !path.contains("?"),
                "cannot have credentials, a port or a query: write s3://bucket/prefix, and set AWS_ACCESS_KEY_ID, "
                        + "AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL.");
        require(
                bucket.matches("[a-z0-9][a-z0-9._-]{1,61}[a-z0-9]") && !bucket.contains(".."),
                "needs a name of 3 to 63 lowercase letters, digits, periods or hyphens, as in s3://my-backups/shop.");
        require(
                !path.matches("(?s).*(/\\.{0,2}/|\\p{Cntrl}).*"),
                "cannot have control characters, or a segment that is empty, '.' or '..': correct the prefix.");
        BucketClient client = new BucketClient(bucket, AwsSettings.OF_PROCESS, TIMEOUT_MS, FIRST_PAUSE_MS);
        return new BucketPlace(client, path.substring(bucket.length() + 1));
    }

    private static void require(boolean condition, String rule) {
        if (!condition) {
            throw new IllegalArgumentException("The location of a bucket " + rule);
        }
    }

    @Override
    public String locate(String name) {
        return SCHEME + client.bucket() + "/" + prefix + name;
    }

    @Override
    public boolean contains(BackupPlace other) {
        return other instanceof BucketPlace && other.locate("").startsWith(locate(""));
    }

    @Override
    public BackupPlace below(String name) {
        return new BucketPlace(client, prefix + name + "/");
    }

    @Override
    public List<String> list() throws IOException {
        return listAfter("");
    }

    @Override
    public List<String> listAfter(String name) throws IOException {
        Set<String> names = new LinkedHashSet<>();
        Map<String, String> query = new HashMap<>(Map.of("list-type", "2", "delimiter", "/", "prefix", prefix));
        if (!name.isEmpty()) {
            query.put("start-after", prefix + name);
        }
        for (int count = 0; count < MAX_PAGES; count++) {
            XmlElement page =
                    client.retry(() -> client.send("GET", "", query, Map.of()).document("ListBucketResult"));
            for (XmlElement object : page.children("Contents")) {
                names.add(nameOf(object.text("Key")));
            }
            for (XmlElement folder : page.children("CommonPrefixes")) {
                names.add(nameOf(folder.text("Prefix")));
            }
            if (page.text("IsTruncated").equals("false")) {
                // Consoles create an object with the name of the prefix, to show an empty folder.
                names.remove("");
                return List.copyOf(names);
            }
            String token = page.text("NextContinuationToken");
            if (token.isEmpty() || token.equals(query.put("continuation-token", token))) {
                throw BucketException.unexpected("is an incomplete listing");
            }
        }
        throw new BucketException("the listing has over " + MAX_PAGES + " pages; give the backups their own prefix");
    }

    private String nameOf(String key) throws BucketException {
        if (key.isEmpty() || !key.startsWith(prefix)) {
            throw BucketException.unexpected("lists an object outside the prefix");
        }
        return key.substring(prefix.length()).split("/", 2)[0];
    }

    @Override
    public long sizeBytes(String name) throws IOException {
        String size = client.header(prefix + name, "content-length");
        if (!size.matches("[0-9]{1,18}")) {
            throw BucketException.unexpected("does not give the size of " + name);
        }
        return Long.parseLong(size);
    }

    @Override
    public InputStream read(String name, long offset, long lengthBytes) throws IOException {
        if (lengthBytes == 0) {
            // HTTP has no empty range, but a missing file must still throw.
            sizeBytes(name);
            return InputStream.nullInputStream();
        }
        return new BucketDownload(client, prefix + name, offset, offset + lengthBytes);
    }

    @Override
    public NewFile create(String name) {
        return new BucketUpload(client, prefix, name);
    }

    @Override
    public void delete(String name) throws IOException {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("a request without the name of a file could delete the bucket");
        }
        try {
            client.retry(() ->
                    client.send("DELETE", prefix + name, Map.of(), Map.of()).finish());
        } catch (BucketException e) {
            if (!e.code.equals("NoSuchKey")) {
                throw e;
            }
        }
    }

    @Override
    public String toString() {
        return locate("").replaceFirst("/\\z", "");
    }
}
