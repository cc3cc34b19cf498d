package org.flotilladb.engine.internal.feature.backup.file;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.concurrent.ThreadLocalRandom;
import java.util.zip.CRC32C;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.internal.feature.backup.place.PlacedFile;

/**
 * The header and the trailer of a backup, or of a file of the log. Its blocks are between them. Immutable.
 *
 * @param blocksOffset the position of the first block
 */
public record BackupFile(PlacedFile path, Header header, Trailer trailer, long blocksOffset, long sizeBytes) {
    private static final byte[] MAGIC = "FLOTILLA BACKUP\n".getBytes(StandardCharsets.US_ASCII);
    private static final int PLAIN_FORMAT = 1;
    private static final int ENCRYPTED_FORMAT = 2;
    private static final int LINEAGE_FORMAT = 3;

    private static final int PREFIX_BYTES = MAGIC.length + 2 * Integer.BYTES;
    private static final int MAX_FIELDS_BYTES = 1 << 18;
    private static final int TRAILER_BYTES = 3 * Long.BYTES + 2 * Integer.BYTES;

    /**
     * @param id random. It is a part of the checksums of blocks and trailer, so parts of different files do not fit together
     * @param parentName the file of the backup before an incremental one, in the same directory; empty for a full backup
     * @param seal null unless the file is encrypted
     * @param timestamp of the state in a backup, or of the end of a file of the log; 0 in the formats that have none
     * @param afterTs where a file of the log begins; 0 for a backup
     */
    public record Header(
            long id,
            String database,
            long timeMs,
            String parentName,
            long parentId,
            Lineage lineage,
            Seal seal,
            long timestamp,
            long afterTs) {

        /** @param parent {@link BackupChain#EMPTY} for a full backup */
        public static Header after(
                BackupChain parent, String database, long timeMs, long timestamp, Lineage lineage, Seal seal) {
            return new Header(
                    ThreadLocalRandom.current().nextLong(),
                    database,
                    timeMs,
                    parent.isEmpty() ? "" : parent.newest().path().name(),
                    parent.isEmpty() ? 0 : parent.newest().header().id(),
                    lineage,
                    seal,
                    timestamp,
                    0);
        }

        public static Header ofLog(LogFile file, String database, Lineage lineage, Seal seal) {
            long id = ThreadLocalRandom.current().nextLong();
            return new Header(id, database, file.timeMs(), "", 0, lineage, seal, file.upToTs(), file.afterTs());
        }

        boolean isOfLog() {
            return afterTs != 0;
        }

        public boolean isIncremental() {
            return !parentName.isEmpty();
        }

        /** Also reproduces the earlier formats, because the key of an encrypted file depends on these bytes. */
        byte[] toBytes() throws IOException {
            ByteArrayOutputStream fields = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(fields);
            out.writeLong(id);
            out.writeUTF(database);
            out.writeLong(timeMs);
            out.writeUTF(parentName);
            out.writeLong(parentId);
            if (lineage.isKnown()) {
                lineage.writeTo(out);
                out.writeBoolean(seal != null);
            }
            if (seal != null) {
                seal.writeTo(out);
            }
            if (timestamp != 0) {
                out.writeLong(timestamp);
                out.writeLong(afterTs);
            }
            ByteBuffer all = ByteBuffer.allocate(PREFIX_BYTES + fields.size() + Integer.BYTES);
            all.put(MAGIC)
                    .putInt(lineage.isKnown() ? LINEAGE_FORMAT : seal == null ? PLAIN_FORMAT : ENCRYPTED_FORMAT)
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
    public static BackupFile read(PlacedFile path) throws IOException {
        long sizeBytes = path.place().sizeBytes(path.name());
        byte[] headerBytes = readHeader(path, sizeBytes);
        Header header = parseHeader(path, headerBytes);
        byte[] end = path.read(sizeBytes - TRAILER_BYTES, TRAILER_BYTES);
        if (!hasChecksum(end, end.length, header.id(), -1)) {
            throw new DamagedBackupException(path, "is cut off, or damaged at its end");
        }
        ByteBuffer fields = ByteBuffer.wrap(end);
        Trailer trailer = new Trailer(fields.getLong(), fields.getLong(), fields.getLong(), fields.getInt());
        return new BackupFile(path, header, trailer, headerBytes.length, sizeBytes);
    }

    private static byte[] readHeader(PlacedFile path, long sizeBytes) throws IOException {
        byte[] prefix = path.read(0, (int) Math.min(sizeBytes, PREFIX_BYTES));
        if (!hasMagic(prefix)) {
            throw new DamagedBackupException(path, "is no backup of Flotilla, or damaged at its beginning");
        }
        if (sizeBytes < PREFIX_BYTES) {
            throw new DamagedBackupException(path, "is cut off");
        }
        int fieldsBytes = ByteBuffer.wrap(prefix).getInt(PREFIX_BYTES - Integer.BYTES);
        int length = PREFIX_BYTES + fieldsBytes + Integer.BYTES;
        if (fieldsBytes < 0 || fieldsBytes > MAX_FIELDS_BYTES || length + TRAILER_BYTES > sizeBytes) {
            throw new DamagedBackupException(path, "is cut off, or damaged at its beginning");
        }
        byte[] header = path.read(0, length);
        if (!hasChecksum(header, length, 0, 0)) {
            throw new DamagedBackupException(path, "is damaged at its beginning");
        }
        return header;
    }

    private static Header parseHeader(PlacedFile path, byte[] bytes) throws IOException {
        int format = ByteBuffer.wrap(bytes).getInt(MAGIC.length);
        if (format < PLAIN_FORMAT || format > LINEAGE_FORMAT) {
            throw new DamagedBackupException(path, "has format " + format + " and needs a newer version of Flotilla");
        }
        DataInputStream in = new DataInputStream(
                new ByteArrayInputStream(bytes, PREFIX_BYTES, bytes.length - PREFIX_BYTES - Integer.BYTES));
        return new Header(
                in.readLong(),
                in.readUTF(),
                in.readLong(),
                in.readUTF(),
                in.readLong(),
                format == LINEAGE_FORMAT ? Lineage.read(in) : Lineage.UNKNOWN,
                format == ENCRYPTED_FORMAT || (format == LINEAGE_FORMAT && in.readBoolean()) ? Seal.read(in) : null,
                in.available() > 0 ? in.readLong() : 0,
                in.available() > 0 ? in.readLong() : 0);
    }

    /** Whether a file begins like a backup. This is also true for an empty file. */
    static boolean mayBeBackup(PlacedFile path) throws IOException {
        return hasMagic(path.readAtMost(MAGIC.length));
    }

    private static boolean hasMagic(byte[] first) {
        int length = Math.min(first.length, MAGIC.length);
        return Arrays.equals(first, 0, length, MAGIC, 0, length);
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
                path.toString(),
                header.database(),
                header.lineage().describe(),
                Instant.ofEpochMilli(header.timeMs()),
                header.timestamp(),
                header.isIncremental(),
                header.seal() != null,
                trailer.keys(),
                trailer.entries(),
                sizeBytes);
    }
}
