package org.flotilladb.driver.session;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.InputStream;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.proto.ReadLob;
import org.h2.value.ValueLob;

/** The LOBs to which the sent rows only refer. The other side reads them in parts. Used by one thread at a time. */
public final class LobParts {

    private static final int PART_BYTES = 1 << 20;
    private static final int MAX_LOBS = 100_000;

    /** A session that has moved must not take a number of another node for one of its own. */
    private static final AtomicLong NUMBERS = new AtomicLong(System.nanoTime() << 20 >>> 2);

    private final Map<Long, ValueLob> lobs = new LinkedHashMap<>();
    private InputStream stream = InputStream.nullInputStream();
    private ReadLob next = ReadLob.getDefaultInstance();

    /** Returns the number of the value. Forgets the oldest one if there are too many. */
    public long add(ValueLob lob) {
        long number = NUMBERS.incrementAndGet();
        lobs.put(number, lob);
        if (lobs.size() > MAX_LOBS) {
            lobs.remove(lobs.keySet().iterator().next());
        }
        return number;
    }

    public boolean isEmpty() {
        return lobs.isEmpty();
    }

    /** Returns no bytes at the end. */
    public ByteString part(ReadLob wanted) throws IOException {
        ValueLob lob = lobs.get(wanted.getNumber());
        if (lob == null) {
            throw new IOException("the session has left the node at which it has selected this LOB; select it again");
        }
        if (!wanted.equals(next)) {
            stream.close();
            stream = lob.getInputStream();
            stream.skipNBytes(wanted.getOffset());
        }
        next = ReadLob.getDefaultInstance();
        byte[] bytes = stream.readNBytes(PART_BYTES);
        next = wanted.toBuilder().setOffset(wanted.getOffset() + bytes.length).build();
        return UnsafeByteOperations.unsafeWrap(bytes);
    }

    /** The other side. */
    public interface Source {
        ByteString part(ReadLob wanted) throws IOException;
    }

    /** Reads a LOB of the other side. */
    public static InputStream open(long number, Source source) {
        return new InputStream() {
            private InputStream part = nullInputStream();
            private long offset;

            @Override
            public int read() throws IOException {
                return filled().read();
            }

            @Override
            public int read(byte[] bytes, int from, int length) throws IOException {
                return length == 0 ? 0 : filled().read(bytes, from, length);
            }

            @Override
            public long skip(long count) throws IOException {
                return filled().skip(count);
            }

            private InputStream filled() throws IOException {
                if (part.available() == 0) {
                    ByteString bytes = source.part(ReadLob.newBuilder()
                            .setNumber(number)
                            .setOffset(offset)
                            .build());
                    offset += bytes.size();
                    part = bytes.newInput();
                }
                return part;
            }
        };
    }
}
