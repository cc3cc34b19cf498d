package org.flotilladb.engine.internal.lob;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import org.h2.message.DbException;
import org.h2.store.LobStorageInterface;
import org.h2.value.ValueBlob;
import org.h2.value.ValueClob;
import org.h2.value.ValueLob;

/**
 * Replaces the LOB storage of an in-memory H2 database, which would keep all LOBs on the heap. FILE_READ, streams from
 * functions and {@code Connection.createBlob()} write to it, and temporary tables and variables copy LOBs into it.
 * Large LOBs are kept in temporary files; small ones stay in H2's storage.
 */
public final class MirrorLobs implements LobStorageInterface {

    private final LobStorageInterface h2;

    public MirrorLobs(LobStorageInterface h2) {
        this.h2 = h2;
    }

    @Override
    public ValueBlob createBlob(InputStream in, long maxLength) {
        if (maxLength >= 0 && maxLength <= SpooledLob.MAX_MEMORY_BYTES) {
            return h2.createBlob(in, maxLength);
        }
        try {
            ValueBlob blob = SpooledLob.blob(in, maxLength);
            return LobContent.of(blob) != null ? blob : h2.createBlob(blob.getInputStream(), -1);
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        }
    }

    @Override
    public ValueClob createClob(Reader reader, long maxLength) {
        // A character has at most three bytes.
        if (maxLength >= 0 && maxLength <= SpooledLob.MAX_MEMORY_BYTES / 3) {
            return h2.createClob(reader, maxLength);
        }
        try {
            ValueClob clob = SpooledLob.clob(reader, maxLength);
            return LobContent.of(clob) != null ? clob : h2.createClob(clob.getReader(), -1);
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        }
    }

    /** Copies the bytes of a stored LOB, because the copy may outlive the row. */
    @Override
    public ValueLob copyLob(ValueLob old, int tableId) {
        LobContent content = LobContent.of(old);
        if (content == null) {
            return h2.copyLob(old, tableId);
        }
        if (content.stored() == null) {
            return old;
        }
        return old instanceof ValueClob
                ? content.createClob(old.getReader(), -1)
                : content.createBlob(old.getInputStream(), -1);
    }

    @Override
    public InputStream getInputStream(long lobId, long byteCount) throws IOException {
        return h2.getInputStream(lobId, byteCount);
    }

    @Override
    public InputStream getInputStream(long lobId, int tableId, long byteCount) throws IOException {
        return h2.getInputStream(lobId, tableId, byteCount);
    }

    @Override
    public void removeLob(ValueLob lob) {
        h2.removeLob(lob);
    }

    @Override
    public void removeAllForTable(int tableId) {
        h2.removeAllForTable(tableId);
    }

    @Override
    public boolean isReadOnly() {
        return h2.isReadOnly();
    }

    @Override
    public void close() {
        h2.close();
    }
}
