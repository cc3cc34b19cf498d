package org.flotilladb.region.runtime;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.region.runtime.KvReader.Pair;

/** The rows of a page as one field of a response. A message for each row would cost more than to read it from the row cache. */
public final class PackedRows {
    private PackedRows() {}

    public static ByteString pack(List<Pair> rows) {
        int size = 0;
        for (Pair row : rows) {
            size += CodedOutputStream.computeByteArraySizeNoTag(row.key())
                    + CodedOutputStream.computeByteArraySizeNoTag(row.value());
        }
        byte[] packed = new byte[size];
        CodedOutputStream out = CodedOutputStream.newInstance(packed);
        try {
            for (Pair row : rows) {
                out.writeByteArrayNoTag(row.key());
                out.writeByteArrayNoTag(row.value());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return UnsafeByteOperations.unsafeWrap(packed);
    }

    public static List<Pair> unpack(ByteString packed) {
        List<Pair> rows = new ArrayList<>();
        CodedInputStream in = packed.newCodedInput();
        try {
            while (!in.isAtEnd()) {
                rows.add(new Pair(in.readByteArray(), in.readByteArray()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException("a Store has sent a page that ends within a row", e);
        }
        return rows;
    }
}
