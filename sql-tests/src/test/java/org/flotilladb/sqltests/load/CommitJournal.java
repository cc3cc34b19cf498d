package org.flotilladb.sqltests.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file outside of the database with a line for each acknowledged commit. The line is durable before the call returns.
 * Safe for use by many threads.
 */
public final class CommitJournal implements AutoCloseable {

    private final FileChannel file;

    /** Creates a journal. Throws if the file exists. */
    public CommitJournal(Path path) throws IOException {
        file = FileChannel.open(path, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    }

    /** Reads the acknowledged commits from a journal. */
    public static CommitLedger read(Path path) throws IOException {
        CommitLedger read = new CommitLedger();
        for (String line : Files.readAllLines(path)) {
            String[] words = line.split(" ");
            if (words[0].equals("committed")) {
                read.add(Long.parseLong(words[1]), Integer.parseInt(words[2]));
            } else {
                read.addUnknown(Long.parseLong(words[1]));
            }
        }
        return read;
    }

    void acknowledged(long id, int amount) {
        append("committed " + id + " " + amount + "\n");
    }

    void unknown(long id) {
        append("unknown " + id + "\n");
    }

    private synchronized void append(String line) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(line.getBytes(StandardCharsets.UTF_8));
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
            file.force(false);
        } catch (IOException e) {
            throw new UncheckedIOException("the journal of commits cannot be written", e);
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
