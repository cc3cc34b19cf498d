package org.flotilladb.engine.factory;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.base.TemporaryFile;

/** The pages of a result that a node has sent. Those beyond a share of the heap go to a temporary file. Used by one thread at a time. */
public final class SpooledPages implements AutoCloseable {

    private static final long MAX_HEAP_BYTES = Math.min(Runtime.getRuntime().maxMemory() / 32, 256 << 20);

    /** @param bytes null if they are in the file */
    @SuppressWarnings("ArrayRecordComponent")
    private record Page(byte[] bytes, long position, int sizeBytes) {}

    private final List<Page> pages = new ArrayList<>();
    private long totalBytes;
    private TemporaryFile file;

    public void add(byte[] page) throws IOException {
        totalBytes += page.length;
        if (totalBytes <= MAX_HEAP_BYTES) {
            pages.add(new Page(page, 0, page.length));
            return;
        }
        if (file == null) {
            file = TemporaryFile.collected(".result");
        }
        pages.add(new Page(null, file.sizeBytes(), page.length));
        file.append(page, 0, page.length);
    }

    public byte[] get(int index) throws IOException {
        Page page = pages.get(index);
        if (page.bytes != null) {
            return page.bytes;
        }
        byte[] bytes = new byte[page.sizeBytes];
        file.read(page.position, bytes, 0, bytes.length);
        return bytes;
    }

    @Override
    public void close() {
        pages.clear();
        if (file != null) {
            file.close();
        }
    }
}
