package org.flotilladb.server.cli.transfer.load;

import java.io.BufferedWriter;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.transfer.format.CsvOutput;
import org.flotilladb.server.cli.transfer.format.LongValue;
import org.flotilladb.server.cli.transfer.format.SourceRow;

/**
 * The CSV file of rejected rows. It is synced before each checkpoint that counts its rows, so it has each row exactly
 * once after a crash. It exists only after the first rejected row. Used by one thread.
 */
final class ErrorFile implements Closeable {
    private static final List<String> OWN_COLUMNS = List.of("error_line", "error_column", "error_message");

    private final Path path;
    private final List<String> names;
    private FileChannel channel;

    /** @param committedBytes the length that an earlier run of this import has committed */
    ErrorFile(Path path, List<String> names, long committedBytes) throws IOException {
        this.path = path;
        this.names = names;
        if (Files.exists(path)) {
            try (InputStream in = Files.newInputStream(path)) {
                String start = new String(in.readNBytes(OWN_COLUMNS.get(0).length()), StandardCharsets.ISO_8859_1);
                if (!OWN_COLUMNS.get(0).startsWith(start)) {
                    throw new CliException(path + " exists and is not a file of errors; give --errors another name");
                }
            }
            write(committedBytes, List.of());
        } else if (!Files.isDirectory(path.toAbsolutePath().getParent())) {
            throw new CliException("the directory of " + path + " does not exist; give --errors another name");
        }
    }

    /** Replaces everything after the committed part, and returns the new length. */
    long write(long committedBytes, List<RejectedRow> rows) throws IOException {
        if (channel == null) {
            if (rows.isEmpty() && !Files.exists(path)) {
                return 0;
            }
            channel = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        }
        channel.truncate(committedBytes).position(channel.size());
        if (!rows.isEmpty()) {
            Writer text = new BufferedWriter(
                    new OutputStreamWriter(Channels.newOutputStream(channel), StandardCharsets.UTF_8));
            CsvOutput out = new CsvOutput(text, ',', true);
            if (channel.size() == 0) {
                writeTexts(out, OWN_COLUMNS);
                writeTexts(out, names);
                out.endRow();
            }
            for (RejectedRow each : rows) {
                writeTexts(out, Arrays.asList(String.valueOf(each.row().line()), each.column(), each.problem()));
                writeValues(out, each.row());
                out.endRow();
            }
            text.flush();
            channel.force(false);
        }
        return channel.size();
    }

    private static void writeTexts(CsvOutput out, List<String> texts) throws IOException {
        for (String text : texts) {
            out.text(text);
        }
    }

    private void writeValues(CsvOutput out, SourceRow row) throws IOException {
        for (int i = 0; i < Math.max(row.values().length, names.size()); i++) {
            LongValue whole = row.longValue(i);
            if (whole == null) {
                out.text(row.value(i));
            } else {
                out.text("", whole.text());
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (channel != null) {
            channel.close();
        }
    }
}
