package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Map;
import java.util.UUID;
import java.util.function.LongConsumer;
import org.flotilladb.base.SortedEntries;
import org.flotilladb.server.cli.transfer.format.RowPass;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.jspecify.annotations.Nullable;

/** The rows of a file in the order of a column of integers or UUIDs, in a temporary file. See "Imports" in docs/internals/jobs.md. */
final class SortedFile implements AutoCloseable {
    private static final int ROWS_PER_REPORT = 4096;
    private static final int NULL = -1;
    private static final SourceRow.Kind[] KINDS = SourceRow.Kind.values();

    record Key(int field, boolean isUuid) {}

    private final SortedEntries entries = new SortedEntries(e -> new UncheckedIOException(
            "the rows cannot be sorted in " + System.getProperty("java.io.tmpdir") + ": " + e.getMessage(), e));

    /**
     * Reads all rows. Returns false if one of them is unfit, because its correction might change the order: it has no plain value of its own
     * as its key, or is malformed. A value that is too long for the heap has the same result.
     *
     * @param progress receives the number of rows so far
     */
    boolean sorts(RowPass in, Key by, LongConsumer progress) throws IOException {
        long count = 0;
        for (SourceRow row = in.next(); row != null; row = in.next()) {
            byte[] key = by.isUuid ? uuidOf(row.value(by.field)) : integerOf(row.value(by.field));
            byte[] value = row.problem() == null && row.longValues().isEmpty() ? encoded(row) : null;
            if (key == null || value == null) {
                return false;
            }
            entries.add(key, value);
            if (++count % ROWS_PER_REPORT == 0) {
                progress.accept(count);
            }
        }
        byte[] before = null;
        for (Iterator<Map.Entry<byte[], byte[]>> sorted = entries.sorted(); sorted.hasNext(); ) {
            byte[] key = sorted.next().getKey();
            if (Arrays.equals(before, key)) {
                return false;
            }
            before = key;
        }
        return true;
    }

    private static byte @Nullable [] uuidOf(@Nullable String text) {
        try {
            UUID uuid = UUID.fromString(String.valueOf(text));
            // Java also accepts short groups, which H2 reads in another way.
            return !uuid.toString().equalsIgnoreCase(text)
                    ? null
                    : ByteBuffer.allocate(2 * Long.BYTES)
                            .putLong(uuid.getMostSignificantBits())
                            .putLong(uuid.getLeastSignificantBits())
                            .array();
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    private static byte @Nullable [] integerOf(@Nullable String text) {
        try {
            return ByteBuffer.allocate(Long.BYTES)
                    .putLong(Long.parseLong(text) ^ Long.MIN_VALUE)
                    .array();
        } catch (NumberFormatException e) {
            return null;
        }
    }

    /** Returns null if a text has half of a surrogate pair, which JSON can express and UTF-8 cannot. */
    private static byte @Nullable [] encoded(SourceRow row) {
        byte[][] texts = new byte[row.values().length][];
        int sizeBytes = Long.BYTES + Integer.BYTES;
        for (int i = 0; i < texts.length; i++) {
            String value = row.value(i);
            texts[i] = value == null ? null : value.getBytes(StandardCharsets.UTF_8);
            if (value != null && !value.equals(new String(texts[i], StandardCharsets.UTF_8))) {
                return null;
            }
            sizeBytes += Integer.BYTES + (value == null ? 0 : 1 + texts[i].length);
        }
        ByteBuffer out = ByteBuffer.allocate(sizeBytes).putLong(row.line()).putInt(texts.length);
        for (int i = 0; i < texts.length; i++) {
            out.putInt(texts[i] == null ? NULL : texts[i].length);
            if (texts[i] != null) {
                out.put((byte) Arrays.binarySearch(KINDS, row.kind(i))).put(texts[i]);
            }
        }
        return out.array();
    }

    private static SourceRow decoded(byte[] bytes) {
        ByteBuffer in = ByteBuffer.wrap(bytes);
        long line = in.getLong();
        String[] values = new String[in.getInt()];
        SourceRow.Kind[] kinds = new SourceRow.Kind[values.length];
        for (int i = 0; i < values.length; i++) {
            int length = in.getInt();
            if (length != NULL) {
                kinds[i] = KINDS[in.get()];
                values[i] = new String(bytes, in.position(), length, StandardCharsets.UTF_8);
                in.position(in.position() + length);
            }
        }
        return new SourceRow(line, values, kinds, null, Map.of());
    }

    /** Begins a pass. Any thread. */
    RowPass open() {
        Iterator<Map.Entry<byte[], byte[]>> sorted = entries.sorted();
        return new RowPass() {
            @Override
            public @Nullable SourceRow next() {
                return sorted.hasNext() ? decoded(sorted.next().getValue()) : null;
            }

            @Override
            public void close() {}
        };
    }

    @Override
    public void close() {
        entries.close();
    }
}
