package org.flotilladb.region.client.buffer;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Supplier;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.proto.MutationKind;
import org.flotilladb.region.client.common.ClientException;
import org.flotilladb.region.runtime.KeyBloomFilter;
import org.flotilladb.region.runtime.LateTimestamps;

/**
 * The writes of a transaction between two positions, in a temporary file. They are sorted by key, and the newer writes of a key come
 * first. The heap has a filter of the keys and the first key of each block, together about three bytes for each write. Not thread-safe,
 * except {@link #close}. A method throws a {@link ClientException} if the file fails.
 */
final class WriteFile {
    private static final int BLOCK_BYTES = 8 << 10;

    /** A larger value is outside its block, so that a merge of several files has only one such value on the heap. */
    private static final int MAX_INLINE_BYTES = BLOCK_BYTES;

    /** The kind, two lengths, timestamp and position. */
    private static final int HEADER_BYTES = 1 + 2 * Integer.BYTES + 2 * Long.BYTES;

    private static final int NO_VALUE = -1;
    private static final int BLOCK_OVERHEAD_BYTES = 56;

    /** A statement alternates between a few places: its rows, their index entries, and the rows of related tables. */
    private static final int CACHED_BLOCKS = 8;

    private record Block(byte[] firstKey, long offset, int sizeBytes) {}

    private record CachedBlock(Block block, List<BufferedWrite> writes) {}

    private final TemporaryFile file;
    private final TemporarySpace space;
    private final List<Block> blocks = new ArrayList<>();
    private final List<CachedBlock> cache = new ArrayList<>();

    /** Null after {@link #dropFilter}. */
    private KeyBloomFilter filter;

    private long count;
    private long heapBytes;
    private long firstPosition = Long.MAX_VALUE;

    /** The writes from this position on are undone. */
    private long endPosition = Long.MAX_VALUE;

    /** What the late timestamp of the statement that filled the file has turned out to be. */
    private long lateTs = LateTimestamps.PENDING;

    /**
     * Fills an empty file, and closes it if this fails.
     *
     * @param sorted returns null after the last write
     * @param maxCount how many writes it has at most
     */
    WriteFile(TemporaryFile file, TemporarySpace space, Supplier<BufferedWrite> sorted, long maxCount) {
        this.file = file;
        this.space = space;
        // Each new key asks the filters of all files, and each wrong answer costs a block. Spare room makes them rare.
        this.filter = new KeyBloomFilter(maxCount * 3 / 2);
        this.heapBytes = filter.sizeBytes();
        try {
            fill(sorted);
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e instanceof IOException cause ? failure(cause) : (RuntimeException) e;
        }
    }

    private void fill(Supplier<BufferedWrite> sorted) throws IOException {
        ByteBuffer block = ByteBuffer.allocate(2 * BLOCK_BYTES);
        for (BufferedWrite write = sorted.get(); write != null; ) {
            byte[] firstKey = write.key();
            for (block.clear(); write != null && block.position() < BLOCK_BYTES; write = sorted.get()) {
                block = append(block, write);
            }
            blocks.add(new Block(firstKey, file.sizeBytes(), block.position()));
            file.append(block.array(), 0, block.position());
            heapBytes += firstKey.length + BLOCK_OVERHEAD_BYTES;
        }
    }

    /** Returns the block, or a larger copy of it. */
    private ByteBuffer append(ByteBuffer block, BufferedWrite write) throws IOException {
        int maxBytes = block.position() + HEADER_BYTES + write.key().length + MAX_INLINE_BYTES;
        ByteBuffer out = maxBytes <= block.capacity()
                ? block
                : ByteBuffer.allocate(2 * maxBytes).put(block.flip());
        byte[] value = write.value().get();
        out.put((byte) write.kind().getNumber())
                .putInt(write.key().length)
                .putInt(value == null ? NO_VALUE : value.length)
                .putLong(write.forUpdateTs())
                .putLong(write.position())
                .put(write.key());
        if (value != null && value.length > MAX_INLINE_BYTES) {
            out.putLong(file.sizeBytes());
            file.append(value, 0, value.length);
        } else if (value != null) {
            out.put(value);
        }
        filter.add(KeyBloomFilter.hash(write.key()));
        firstPosition = Math.min(firstPosition, write.position());
        count++;
        return out;
    }

    private List<BufferedWrite> decode(Block block) {
        ByteBuffer in = ByteBuffer.wrap(read(block.offset, block.sizeBytes));
        List<BufferedWrite> writes = new ArrayList<>();
        while (in.hasRemaining()) {
            MutationKind kind = MutationKind.forNumber(in.get());
            byte[] key = new byte[in.getInt()];
            int valueBytes = in.getInt();
            long forUpdateTs = in.getLong();
            long position = in.getLong();
            in.get(key);
            forUpdateTs = forUpdateTs == LateTimestamps.PENDING ? lateTs : forUpdateTs;
            writes.add(new BufferedWrite(key, kind, forUpdateTs, position, skipValue(in, valueBytes)));
        }
        return writes;
    }

    private Supplier<byte[]> skipValue(ByteBuffer in, int sizeBytes) {
        if (sizeBytes == NO_VALUE) {
            return () -> null;
        }
        if (sizeBytes > MAX_INLINE_BYTES) {
            long offset = in.getLong();
            return () -> read(offset, sizeBytes);
        }
        int from = in.position();
        in.position(from + sizeBytes);
        return () -> Arrays.copyOfRange(in.array(), from, from + sizeBytes);
    }

    private byte[] read(long offset, int sizeBytes) {
        try {
            byte[] bytes = new byte[sizeBytes];
            file.read(offset, bytes, 0, sizeBytes);
            return bytes;
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private ClientException failure(IOException e) {
        return new ClientException(FailureKind.TOO_LARGE, space.describe(e));
    }

    private List<BufferedWrite> writesOf(int number) {
        Block block = blocks.get(number);
        int at = 0;
        while (at < cache.size() && cache.get(at).block != block) {
            at++;
        }
        CachedBlock used = at < cache.size() ? cache.remove(at) : new CachedBlock(block, decode(block));
        cache.add(0, used);
        if (cache.size() > CACHED_BLOCKS) {
            cache.remove(CACHED_BLOCKS);
        }
        return used.writes;
    }

    /** The newest write of a key, or null. */
    BufferedWrite find(byte[] key, long hash) {
        return filter == null || filter.mayContain(hash)
                ? scan(new ScanBounds(key, Arrays.copyOf(key, key.length + 1), false), Long.MAX_VALUE)
                        .get()
                : null;
    }

    /** Returns the writes before a position one by one, and then null. */
    Supplier<BufferedWrite> scan(ScanBounds keys, long mark) {
        return new Scan(keys, Math.min(mark, endPosition));
    }

    private final class Scan implements Supplier<BufferedWrite> {
        private final ScanBounds keys;
        private final long mark;
        private final int step;
        private int block;
        private List<BufferedWrite> writes;
        private int slot;

        Scan(ScanBounds keys, long mark) {
            this.keys = keys;
            this.mark = mark;
            this.step = keys.reverse() ? -1 : 1;
            // Both directions begin between the last write below this key and the next one.
            byte[] from = keys.from();
            block = Math.max(0, ScanBounds.countBelow(blocks, Block::firstKey, from) - 1);
            writes = writesOf(block);
            slot = ScanBounds.countBelow(writes, BufferedWrite::key, from) - (keys.reverse() ? 1 : 0);
        }

        @Override
        public BufferedWrite get() {
            while (hasSlot() && !keys.endsBefore(writes.get(slot).key())) {
                BufferedWrite write = writes.get(slot);
                slot += step;
                if (write.position() < mark) {
                    return write;
                }
            }
            return null;
        }

        private boolean hasSlot() {
            if (slot >= 0 && slot < writes.size()) {
                return true;
            }
            if (block + step < 0 || block + step == blocks.size()) {
                return false;
            }
            block += step;
            writes = writesOf(block);
            slot = keys.reverse() ? writes.size() - 1 : 0;
            return true;
        }
    }

    void dropFilter() {
        filter = null;
    }

    long firstPosition() {
        return firstPosition;
    }

    /** The number of writes, including undone ones. */
    long count() {
        return count;
    }

    long heapBytes() {
        return heapBytes;
    }

    long sizeBytes() {
        return file.sizeBytes();
    }

    void undoFrom(long position) {
        endPosition = Math.min(endPosition, position);
    }

    /** Only the statement that was running when the file was filled can have writes without a timestamp. */
    void confirm(long timestamp) {
        if (lateTs == LateTimestamps.PENDING) {
            lateTs = timestamp;
            cache.clear();
        }
    }

    void close() {
        file.close();
    }
}
