package org.flotilladb.engine.internal.lob;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import org.h2.message.DbException;
import org.h2.store.DataHandler;
import org.h2.store.FileStore;
import org.h2.store.LobStorageInterface;
import org.h2.util.SmallLRUCache;
import org.h2.util.TempFileDeleter;
import org.h2.value.CompareMode;
import org.h2.value.Value;
import org.h2.value.ValueBlob;
import org.h2.value.ValueClob;
import org.h2.value.ValueLob;
import org.h2.value.lob.LobDataDatabase;

/**
 * Provides the bytes of one of Flotilla's LOBs to H2. H2 reads a value through the storage of its data handler, so each
 * value has its own handler, which may outlive the H2 database that created the value. Thread-safe.
 */
final class LobContent implements DataHandler, LobStorageInterface {
    /**
     * A table number with which H2 treats the value as part of a table, and does not remove it at the end of a
     * transaction.
     */
    private static final int SOME_TABLE = 0;

    private final SpooledLob.LobStream source;
    private final StoredLob stored;

    /** @param stored null for a value that belongs to no row */
    LobContent(SpooledLob.LobStream source, StoredLob stored) {
        this.source = source;
        this.stored = stored;
    }

    /** The content of one of Flotilla's values; null for any other value. */
    static LobContent of(Value value) {
        return value instanceof ValueLob lob
                        && lob.getLobData() instanceof LobDataDatabase data
                        && data.getDataHandler() instanceof LobContent content
                ? content
                : null;
    }

    StoredLob stored() {
        return stored;
    }

    /** @param number H2 treats values with the same number as equal. H2's own values have positive numbers */
    ValueBlob blob(long number, long sizeBytes) {
        return new ValueBlob(new LobDataDatabase(this, SOME_TABLE, number), sizeBytes);
    }

    /** Like {@link #blob}. */
    ValueClob clob(long number, long sizeBytes, long characters) {
        return new ValueClob(new LobDataDatabase(this, SOME_TABLE, number), sizeBytes, characters);
    }

    // ---- LobStorageInterface

    @Override
    public InputStream getInputStream(long lobId, long byteCount) throws IOException {
        return source.open();
    }

    @Override
    public InputStream getInputStream(long lobId, int tableId, long byteCount) throws IOException {
        return source.open();
    }

    /** H2 does not copy read-only LOBs into a result. */
    @Override
    public boolean isReadOnly() {
        return true;
    }

    @Override
    public ValueLob copyLob(ValueLob old, int tableId) {
        return old;
    }

    @Override
    public void removeLob(ValueLob lob) {
        // A stored LOB is removed with its row, and a temporary file with the last value that uses it.
    }

    @Override
    public void removeAllForTable(int tableId) {
        // Like removeLob.
    }

    /** H2 converts between BLOB and CLOB with this method. */
    @Override
    public ValueBlob createBlob(InputStream in, long maxLength) {
        try {
            return SpooledLob.blob(in, maxLength);
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        }
    }

    @Override
    public ValueClob createClob(Reader reader, long maxLength) {
        try {
            return SpooledLob.clob(reader, maxLength);
        } catch (IOException e) {
            throw DbException.convertIOException(e, null);
        }
    }

    // ---- DataHandler: H2 uses a temporary file when it truncates a LOB to a shorter type

    @Override
    public LobStorageInterface getLobStorage() {
        return this;
    }

    @Override
    public String getDatabasePath() {
        return "";
    }

    @Override
    public FileStore openFile(String name, String mode, boolean mustExist) {
        FileStore file = FileStore.open(this, name, mode);
        file.init();
        return file;
    }

    @Override
    public int getMaxLengthInplaceLob() {
        return SpooledLob.MAX_MEMORY_BYTES;
    }

    @Override
    public TempFileDeleter getTempFileDeleter() {
        return TempFileDeleter.getInstance();
    }

    @Override
    public void checkPowerOff() {}

    @Override
    public void checkWritingAllowed() {}

    @Override
    public Object getLobSyncObject() {
        return this;
    }

    @Override
    public SmallLRUCache<String, String[]> getLobFileListCache() {
        return null;
    }

    @Override
    public int readLob(long lobId, byte[] hmac, long offset, byte[] buff, int off, int length) {
        throw DbException.getInternalError("only a remote session of H2 calls this method");
    }

    @Override
    public CompareMode getCompareMode() {
        return CompareMode.getInstance(null, 0);
    }
}
