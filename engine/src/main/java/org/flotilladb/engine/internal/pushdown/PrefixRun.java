package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import org.flotilladb.base.RowProgram;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyBytes;

/**
 * Runs a program that returns the first keys with each of several prefixes, and jumps over the keys between them. So one request serves
 * many searches of an index. {@link ProgramResult} decodes the result. Not thread-safe.
 */
final class PrefixRun implements RowProgram {
    /** Differs from the formats of {@link ScanProgram}. */
    static final int FORMAT = 3;

    static final int MAX_BYTES = 128 << 10;
    private static final int MAX_RESULT_BYTES = 1 << 20;
    /** A jump costs about as much as reading so many keys. */
    private static final int MAX_PAGE_ROWS = 16;

    private final List<byte[]> prefixes = new ArrayList<>();
    private final int maxKeys;
    private final List<byte[]> returned = new ArrayList<>();
    private long sizeBytes;
    /** The first prefix that may have further keys, and how many it has had. */
    private int at;

    private int keyCount;

    /** Throws a RuntimeException if the bytes are no valid program. */
    PrefixRun(byte[] program) {
        require(program.length <= MAX_BYTES, "too many bytes");
        RowReader in = new RowReader(program);
        in.next();
        maxKeys = (int) in.number();
        for (int left = in.count(); left > 0; left--) {
            byte[] prefix = in.block();
            require(KeyBytes.after(prefix) != null, "a prefix without an end");
            prefixes.add(prefix);
        }
        require(maxKeys > 0 && !prefixes.isEmpty(), "no keys");
        require(in.position() == program.length, "bytes after the end");
    }

    /** @param prefixes ascending; none begins with another */
    static byte[] encode(Collection<byte[]> prefixes, int maxKeys) {
        RowWriter out = new RowWriter();
        out.write(FORMAT);
        out.number(maxKeys);
        out.number(prefixes.size());
        prefixes.forEach(out::block);
        return out.toBytes();
    }

    /** Compares a key with the range of a prefix: 0 if it is within. */
    static int compare(byte[] key, byte[] prefix) {
        return Arrays.compareUnsigned(key, 0, Math.min(key.length, prefix.length), prefix, 0, prefix.length);
    }

    @Override
    public boolean add(byte[] key, byte[] value) {
        while (at < prefixes.size() && compare(key, prefixes.get(at)) > 0) {
            at++;
            keyCount = 0;
        }
        if (at < prefixes.size() && compare(key, prefixes.get(at)) == 0) {
            returned.add(key);
            returned.add(value);
            sizeBytes += key.length + value.length;
            if (++keyCount == maxKeys) {
                at++;
                keyCount = 0;
            }
        }
        return sizeBytes < MAX_RESULT_BYTES;
    }

    @Override
    public byte[] nextKey() {
        return at < prefixes.size() ? prefixes.get(at) : KeyBytes.after(prefixes.get(at - 1));
    }

    @Override
    public int pageRows() {
        return Math.min(maxKeys, MAX_PAGE_ROWS);
    }

    @Override
    public byte[] result() {
        RowWriter out = new RowWriter();
        out.number(0);
        out.number(returned.size() / 2);
        for (int i = 0; i < returned.size(); i += 2) {
            out.block(returned.get(i));
            out.block(returned.get(i + 1));
            out.number(0);
        }
        return out.toBytes();
    }
}
