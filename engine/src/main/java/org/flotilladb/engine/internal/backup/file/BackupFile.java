package org.flotilladb.engine.internal.backup.file;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.flotilladb.engine.backup.BackupInfo;

/**
 * The header and the trailer of a backup's file. Its blocks are between them. Immutable.
 *
 * @param blocksOffset the position of the first block
 */
public record BackupFile(Path path, Header header, Trailer trailer, long blocksOffset, long sizeBytes) {
    private static final byte[] MAGIC = "FLOTILLA BACKUP\n".getBytes(StandardCharsets.US_ASCII);
    private static final int FORMAT = 1;
    /** Only encrypted files have it, so that earlier releases read the others. */
    private static final int ENCRYPTED_FORMAT = 2;

    private static final int PREFIX_BYTES = MAGIC.length + 2 * Integer.BYTES;
    private static final int MAX_FIELDS_BYTES = 1 << 18;
    private static final int TRAILER_BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

    /**
     * @param id random. It is a part of the checksums of blocks and trailer, so parts of different files do not fit together
     * @param parentName the file of the backup before an incremental one, in the same directory; empty for a full backup
     * @param seal null unless the file is encrypted
     */
    public record Header(long id, String database, long timeMs, String parentName, long parentId, Seal seal) {

        public boolean isIncremental() {
            return !parentName.isEmpty();
        }

        byte[] toBytes() throws IOException {
            ByteArrayOutputStream fields = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(fields);
            out.writeLong(id);
            out.writeUTF(database);
            out.writeLong(timeMs);
            out.writeUTF(parentName);
            out.writeLong(parentId);
            if (seal != null) {
                seal.writeTo(out);
            }
            ByteBuffer all = ByteBuffer.allocate(PREFIX_BYTES + fields.size() + Integer.BYTES);
            all.put(MAGIC)
                    .putInt(seal == null ? FORMAT : ENCRYPTED_FORMAT)
                    .putInt(fields.size())
                    .put(fields.toByteArray());
            return withChecksum(all, 0, 0);
        }
    }

    /**
     * @param keys the number of keys of the database
     * @param entries the number of keys and deletions in this file
     * @param contentChecksum of all keys and values of the database. It also detects a wrong merge of intact files
     */
    public record Trailer(long keys, long entries, long blocks, int contentChecksum) {

        byte[] toBytes(long id) {
            ByteBuffer all = ByteBuffer.allocate(TRAILER_BYTES);
            all.putLong(keys).putLong(entries).putLong(blocks).putInt(contentChecksum);
            return withChecksum(all, id, -1);
        }
    }

    /** Reads and checks the header and the trailer. */
    public static BackupFile read(Path path) throws IOException {
        long sizeBytes = Files.size(path);
        try (RandomAccessFile in = new RandomAccessFile(path.toFile(), "r")) {
            byte[] headerBytes = readHeader(path, in, sizeBytes);
            Header header = parseHeader(path, headerBytes);
            byte[] end = new byte[TRAILER_BYTES];
            in.seek(sizeBytes - TRAILER_BYTES);
            in.readFully(end);
            if (!hasChecksum(end, end.length, header.id(), -1)) {
                throw new DamagedBackupException(path, "is cut off, or damaged at its end");
            }
            ByteBuffer fields = ByteBuffer.wrap(end);
            Trailer trailer = new Trailer(fields.getLong(), fields.getLong(), fields.getLong(), fields.getInt());
            return new BackupFile(path, header, trailer, headerBytes.length, sizeBytes);
        }
    }

    private static byte[] readHeader(Path path, RandomAccessFile in, long sizeBytes) throws IOException {
        if (!mayBeBackup(path)) {
            throw new DamagedBackupException(path, "is no backup of Flotilla, or damaged at its beginning");
        }
        if (sizeBytes < PREFIX_BYTES) {
            throw new DamagedBackupException(path, "is cut off");
        }
        in.seek(PREFIX_BYTES - Integer.BYTES);
        int fieldsBytes = in.readInt();
        int length = PREFIX_BYTES + fieldsBytes + Integer.BYTES;
        if (fieldsBytes < 0 || fieldsBytes > MAX_FIELDS_BYTES || length + TRAILER_BYTES > sizeBytes) {
            throw new DamagedBackupException(path, "is cut off, or damaged at its beginning");
        }
        byte[] header = new byte[length];
        in.seek(0);
        in.readFully(header);
        if (!hasChecksum(header, length, 0, 0)) {
            throw new DamagedBackupException(path, "is damaged at its beginning");
        }
        return header;
    }

    private static Header parseHeader(Path path, byte[] bytes) throws IOException {
        int format = ByteBuffer.wrap(bytes).getInt(MAGIC.length);
        if (format != FORMAT && format != ENCRYPTED_FORMAT) {
            throw new DamagedBackupException(path, "has format " + format + " and needs a newer version of Flotilla");
        }
        DataInputStream in =
                new DataInputStream(new ByteArrayInputStream(bytes, PREFIX_BYTES, bytes.length - PREFIX_BYTES));
        return new Header(
                in.readLong(),
                in.readUTF(),
                in.readLong(),
                in.readUTF(),
                in.readLong(),
                format == FORMAT ? null : Seal.read(in));
    }

    /** Whether a file begins like a backup. This is also true for an empty file. */
    static boolean mayBeBackup(Path path) throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] first = in.readNBytes(MAGIC.length);
            return Arrays.equals(first, Arrays.copyOf(MAGIC, first.length));
        }
    }

    /**
     * Appends the checksum of a part of a file.
     *
     * @param index of a block; -1 for the trailer
     */
    static byte[] withChecksum(ByteBuffer part, long id, long index) {
        part.putInt(checksum(part.array(), part.position(), id, index));
        return Arrays.copyOf(part.array(), part.position());
    }

    /** Whether the first {@code length} bytes end with their checksum. */
    static boolean hasChecksum(byte[] part, int length, long id, long index) {
        int end = length - Integer.BYTES;
        return ByteBuffer.wrap(part).getInt(end) == checksum(part, end, id, index);
    }

    private static int checksum(byte[] bytes, int length, long id, long index) {
        CRC32C crc = new CRC32C();
        crc.update(
                ByteBuffer.allocate(2 * Long.BYTES).putLong(id).putLong(index).array());
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }

    /** The position after the last block. */
    long blocksEnd() {
        return sizeBytes - TRAILER_BYTES;
    }

    public BackupInfo info() {
        return new BackupInfo(
                path,
                header.database(),
                Instant.ofEpochMilli(header.timeMs()),
                header.isIncremental(),
                header.seal() != null,
                trailer.keys(),
                trailer.entries(),
                sizeBytes);
    }
}
