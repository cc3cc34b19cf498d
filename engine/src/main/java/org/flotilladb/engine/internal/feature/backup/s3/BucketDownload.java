package org.flotilladb.engine.internal.feature.backup.s3;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Reads a part of an object, and resumes after a broken connection: servers close those that idle. Used by one thread. */
final class BucketDownload extends InputStream {
    private final BucketClient client;
    private final String key;
    private final long endOffset;
    private final String version;
    private long offset;
    private @Nullable AwsResponse response;

    BucketDownload(BucketClient client, String key, long offset, long endOffset) throws IOException {
        this.client = client;
        this.key = key;
        this.offset = offset;
        this.endOffset = endOffset;
        AwsResponse first = client.retry(() -> client.get(key, offset, endOffset));
        response = first;
        version = first.header("etag");
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] bytes, int from, int length) throws IOException {
        if (length == 0 || offset == endOffset) {
            return length == 0 ? 0 : -1;
        }
        ByteBuffer buffer = client.retry(this::next);
        int count = (int) Math.min(Math.min(length, buffer.remaining()), endOffset - offset);
        buffer.get(bytes, from, count);
        offset += count;
        return count;
    }

    private ByteBuffer next() throws IOException {
        try {
            if (response == null) {
                response = client.get(key, offset, endOffset);
                if (!response.header("etag").equals(version)) {
                    throw new BucketException(key + " was replaced while it was being read; try again");
                }
            }
            ByteBuffer buffer = response.next();
            if (buffer == null) {
                throw new BucketException("the download of " + key + " broke off; check the network", "", true);
            }
            return buffer;
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        try (AwsResponse last = response) {
            response = null;
            if (last != null && offset == endOffset) {
                last.finish();
            }
        } catch (BucketException e) {
            // The reader has all bytes. Only the connection cannot be reused.
        }
    }
}
