package org.flotilladb.engine.internal.result;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.flotilladb.base.FailureKind;
import org.flotilladb.base.TemporaryFile;
import org.flotilladb.base.TemporarySpace;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.h2.SqlErrorConverter;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.h2.value.Value;
import org.jspecify.annotations.Nullable;

/** Sequences of rows in one temporary file. Not durable. Used by one thread at a time. */
final class ResultFile implements AutoCloseable {
    private static final int BLOCK_BYTES = 64 << 10;

    /** @param bytes null if they are in the file */
    private record Block(long position, int sizeBytes, byte @Nullable [] bytes) {}

    private final RowFormat format;
    private final @Nullable TemporarySpace space;
    /** Null if the process cannot create one, as in a read-only container. The encoded rows then stay on the heap. */
    private final @Nullable TemporaryFile file;

    private long sizeBytes;
    private int largestBlockBytes = BLOCK_BYTES;

    ResultFile(RowFormat format) {
        this(format, null);
    }

    /** @param space that of the transactions, for rows that one of them writes; null for a result */
    ResultFile(RowFormat format, @Nullable TemporarySpace space) {
        this.format = format;
        this.space = space;
        this.file = tryCreate(space);
    }

    private static @Nullable TemporaryFile tryCreate(@Nullable TemporarySpace space) {
        try {
            return space == null ? TemporaryFile.collected(".result") : new TemporaryFile(".rows", space);
        } catch (IOException e) {
            return null;
        }
    }

    long heapBytes() {
        return file == null ? sizeBytes : 0;
    }

    int largestBlockBytes() {
        return largestBlockBytes;
    }

    @Override
    public void close() {
        if (file != null) {
            file.close();
        }
    }

    private DbException failure(IOException e) {
        if (space != null) {
            return SqlErrorConverter.convert(new KeySpaceException(FailureKind.TOO_LARGE, space.describe(e)));
        }
        return DbException.get(
                ErrorCode.IO_EXCEPTION_1,
                e,
                "A large result needs a temporary file in " + System.getProperty("java.io.tmpdir") + ": "
                        + e.getMessage() + ". Make room there, or set java.io.tmpdir to another directory.");
    }

    /** A sequence of rows. It can be read after {@link #end}, any number of times. */
    final class Run implements Iterable<Value[]> {
        private final List<Block> blocks = new ArrayList<>();
        private RowWriter open = new RowWriter();

        void add(Value[] row) {
            format.write(open, row);
            if (open.size() >= BLOCK_BYTES) {
                end();
            }
        }

        Run end() {
            byte[] bytes = open.toBytes();
            open = new RowWriter();
            if (bytes.length == 0) {
                return this;
            }
            try {
                if (file != null) {
                    file.append(bytes, 0, bytes.length);
                }
            } catch (IOException e) {
                throw failure(e);
            }
            blocks.add(new Block(sizeBytes, bytes.length, file == null ? bytes : null));
            sizeBytes += bytes.length;
            largestBlockBytes = Math.max(largestBlockBytes, bytes.length);
            return this;
        }

        private byte[] read(Block block) {
            byte[] bytes = block.bytes != null ? block.bytes : new byte[block.sizeBytes];
            try {
                if (file != null) {
                    file.read(block.position, bytes, 0, bytes.length);
                }
            } catch (IOException e) {
                throw failure(e);
            }
            return bytes;
        }

        int blockCount() {
            return blocks.size();
        }

        @Override
        public Iterator<Value[]> iterator() {
            return iterator(0);
        }

        Iterator<Value[]> iterator(int firstBlock) {
            return new Iterator<>() {
                private int nextBlock = firstBlock;
                private RowReader in = new RowReader(new byte[0]);
                private int end;

                @Override
                public boolean hasNext() {
                    return in.position() < end || nextBlock < blocks.size();
                }

                @Override
                public Value[] next() {
                    if (!hasNext()) {
                        throw new NoSuchElementException();
                    }
                    if (in.position() == end) {
                        Block block = blocks.get(nextBlock++);
                        in = new RowReader(read(block));
                        end = block.sizeBytes;
                    }
                    return format.read(in);
                }
            };
        }
    }
}
