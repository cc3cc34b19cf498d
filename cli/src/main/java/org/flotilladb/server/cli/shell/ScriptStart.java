package org.flotilladb.server.cli.shell;

import java.io.ByteArrayOutputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;

/** Keeps the first bytes that are read from a script, because a pipe cannot be read again. Used by one thread. */
public final class ScriptStart extends FilterInputStream {
    private final ByteArrayOutputStream start = new ByteArrayOutputStream();
    private final int maxBytes;

    public ScriptStart(InputStream in, int maxBytes) {
        super(in);
        this.maxBytes = maxBytes;
    }

    @Override
    public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(byte[] buffer, int offset, int length) throws IOException {
        int count = in.read(buffer, offset, length);
        start.write(buffer, offset, Math.max(0, Math.min(count, maxBytes - start.size())));
        return count;
    }

    public String text() {
        return start.toString(StandardCharsets.UTF_8);
    }
}
