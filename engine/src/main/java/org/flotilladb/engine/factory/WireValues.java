package org.flotilladb.engine.factory;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.codec.TypedValues;
import org.flotilladb.engine.internal.lob.LobStorage;
import org.flotilladb.engine.internal.lob.SpooledLob;
import org.h2.engine.CastDataProvider;
import org.h2.engine.Session;
import org.h2.result.ResultInterface;
import org.h2.value.DataType;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBlob;
import org.h2.value.ValueClob;
import org.h2.value.ValueLob;
import org.h2.value.ValueRow;
import org.h2.value.ValueToObjectConverter;

/** Encodes columns and rows for the messages between a client and its session at a node. Invalid bytes cause a RuntimeException. */
public final class WireValues {

    private WireValues() {}

    /**
     * A column of a result, or a parameter. Names may be null.
     *
     * @param nullable a constant of {@link java.sql.ResultSetMetaData}
     */
    public record WireColumn(
            String alias, String schema, String table, String name, TypeInfo type, boolean isIdentity, int nullable) {

        public static List<WireColumn> of(ResultInterface result) {
            return IntStream.range(0, result.getVisibleColumnCount())
                    .mapToObj(i -> new WireColumn(
                            result.getAlias(i),
                            result.getSchemaName(i),
                            result.getTableName(i),
                            result.getColumnName(i),
                            result.getColumnType(i),
                            result.isIdentity(i),
                            result.getNullable(i)))
                    .toList();
        }
    }

    public static byte[] encode(List<WireColumn> columns) {
        RowWriter out = new RowWriter();
        for (WireColumn column : columns) {
            TypedValues.writeText(out, column.alias);
            TypedValues.writeText(out, column.schema);
            TypedValues.writeText(out, column.table);
            TypedValues.writeText(out, column.name);
            TypedValues.writeType(out, column.type);
            out.write(column.isIdentity ? 1 : 0);
            out.write(column.nullable);
        }
        return out.toBytes();
    }

    public static List<WireColumn> columns(byte[] bytes) {
        List<WireColumn> columns = new ArrayList<>();
        for (RowReader in = new RowReader(bytes); in.position() < bytes.length; ) {
            columns.add(new WireColumn(
                    TypedValues.readText(in),
                    TypedValues.readText(in),
                    TypedValues.readText(in),
                    TypedValues.readText(in),
                    TypedValues.readType(in),
                    in.next() != 0,
                    in.next()));
        }
        return columns;
    }

    /**
     * Converts parameters of {@link JobInserts}. The elements of an array have no common type before they reach their column, so arrays and
     * rows both become rows, whose first field tells them apart.
     */
    public static Value[] pack(Object[] objects, Session session) {
        Value[] values = new Value[objects.length];
        Arrays.setAll(values, i -> {
            Object object = objects[i];
            if (!(object instanceof Object[] || object instanceof List)) {
                return ValueToObjectConverter.objectToValue(session, object, Value.UNKNOWN);
            }
            List<Object> fields =
                    new ArrayList<>(object instanceof List<?> row ? row : Arrays.asList((Object[]) object));
            fields.add(0, object instanceof List);
            return ValueRow.get(pack(fields.toArray(), session));
        });
        return values;
    }

    /** The inverse of {@link #pack}. Simple values stay those of H2, which it accepts as parameters. */
    public static Object[] unpack(Value[] values) {
        Object[] objects = new Object[values.length];
        Arrays.setAll(objects, i -> {
            if (!(values[i] instanceof ValueRow row)) {
                return values[i];
            }
            Object[] parts = unpack(Arrays.copyOfRange(row.getList(), 1, row.getList().length));
            return row.getList()[0].getBoolean() ? Arrays.asList(parts) : parts;
        });
        return objects;
    }

    /** Collects rows. Used by one thread. */
    public static final class PageWriter {
        /** A message has 32 MiB. Above this size a page only refers to further LOBs, texts and binary strings. */
        private static final int FULL_BYTES = 31 << 20;

        /** A reference would not be much shorter. */
        private static final int SHORT_BYTES = 64;

        private static final int MAX_KEPT_HEAP_BYTES = 1 << 20;

        private final TypedValues.LobWriter lobs;
        private RowWriter out = new RowWriter();

        /** @param numbers keeps a LOB above the limit or beyond a full page, and returns the number by which the receiver asks for its bytes */
        public PageWriter(long maxLobBytes, ToLongFunction<ValueLob> numbers) {
            Predicate<ValueLob> fits = lob -> lob.octetLength() <= maxLobBytes && hasRoom(lob.octetLength());
            this.lobs = new TypedValues.LobWriter(fits, (row, lob) -> {
                // The sender of a large result would otherwise keep all these values on its heap.
                boolean spools = lob.octetLength() <= maxLobBytes && !LobStorage.isOutside(lob);
                row.number(numbers.applyAsLong(spools ? copy(lob, MAX_KEPT_HEAP_BYTES) : lob));
                row.number(lob.octetLength());
                row.number(lob.getValueType() == Value.CLOB ? lob.charLength() + 1 : 0);
            });
        }

        /** Adds the first values of a row. A parameter without a value is null. */
        public PageWriter add(Value[] row, int count) {
            out.number(count);
            for (int i = 0; i < count; i++) {
                TypedValues.write(out, row[i] == null ? null : asLobIfFull(row[i]), lobs);
            }
            return this;
        }

        private boolean hasRoom(long sizeBytes) {
            return sizeBytes <= SHORT_BYTES || out.size() + sizeBytes <= FULL_BYTES;
        }

        /** The receiver converts such a LOB to the type of its column. */
        private Value asLobIfFull(Value value) {
            boolean isText = DataType.isCharacterStringType(value.getValueType());
            if (value instanceof ValueLob
                    || !(isText || DataType.isBinaryStringType(value.getValueType()))
                    || hasRoom(TypedValues.maxSizeBytes(value))) {
                return value;
            }
            byte[] bytes = value.getBytesNoCopy();
            return hasRoom(bytes.length) ? value : isText ? ValueClob.createSmall(bytes) : ValueBlob.createSmall(bytes);
        }

        public int sizeBytes() {
            return out.size();
        }

        /** Returns the rows, and begins another page. */
        public byte[] take() {
            byte[] page = out.toBytes();
            out = new RowWriter();
            return page;
        }
    }

    private static ValueLob copy(ValueLob lob, int maxMemoryBytes) {
        try {
            return lob.getValueType() == Value.CLOB
                    ? SpooledLob.clob(lob.getReader(), -1, maxMemoryBytes)
                    : SpooledLob.blob(lob.getInputStream(), -1, maxMemoryBytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The LOBs to which rows refer. */
    public interface LobSource {
        InputStream open(long number) throws IOException;
    }

    /** Reads the rows of a page. Used by one thread. */
    public static final class PageReader {
        private final RowReader in;
        private final int sizeBytes;
        private final CastDataProvider provider;
        private final Function<RowReader, Value> lobs;

        /** @param copiesLobs whether to read them now, in place of each time that their value is used */
        public PageReader(byte[] page, CastDataProvider provider, LobSource source, boolean copiesLobs) {
            this.in = new RowReader(page);
            this.sizeBytes = page.length;
            this.provider = provider;
            this.lobs = row -> {
                long number = row.number();
                ValueLob lob = SpooledLob.ofSource(() -> source.open(number), row.number(), row.number() - 1);
                return copiesLobs ? copy(lob, 0) : lob;
            };
        }

        public boolean hasNext() {
            return in.position() < sizeBytes;
        }

        public Value[] next() {
            Value[] row = new Value[in.count()];
            for (int i = 0; i < row.length; i++) {
                row[i] = TypedValues.read(in, provider, lobs);
            }
            return row;
        }
    }
}
