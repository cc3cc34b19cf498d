package org.flotilladb.server.cli.transfer;

import java.io.BufferedWriter;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintStream;
import java.io.Writer;
import java.nio.charset.MalformedInputException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.zip.GZIPOutputStream;
import org.flotilladb.base.LocalFiles;
import org.flotilladb.engine.DatabaseJobs;
import org.flotilladb.engine.Progress;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.transfer.format.CsvOutput;
import org.flotilladb.server.cli.transfer.format.FileFormat;
import org.flotilladb.server.cli.transfer.format.ResultExport;
import org.flotilladb.server.cli.transfer.format.RowFile;
import org.flotilladb.server.cli.transfer.types.TableName;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code export} writes a table or the result of a query to a file. */
@Command(
        name = "export",
        description = "Write a table or the result of a query as CSV, TSV or JSON Lines, from one snapshot.")
public final class ExportCommand implements Callable<Integer> {
    private static final int BUFFER_BYTES = 1 << 16;

    @Parameters(index = "0", paramLabel = "URL", description = "A JDBC URL, or HOST:PORT of a cluster.")
    private String url;

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "Ends with .csv, .tsv or .jsonl, and optionally .gz; - for standard output.")
    private String fileName;

    @Option(
            names = {"-t", "--table"},
            paramLabel = "NAME",
            description = "The table or view. By default, the name of the file.")
    private String table;

    @Option(
            names = {"-q", "--query"},
            paramLabel = "SQL",
            description = "A query instead of a table.")
    private String query;

    @Option(names = "--format", paramLabel = "NAME", description = "csv, tsv or jsonl, if the name does not say it.")
    private FileFormat format;

    @Option(names = "--separator", paramLabel = "CHAR", description = "The character between fields, or tab.")
    private String separator;

    @Option(names = "--bom", description = "Begin with a byte order mark, which Excel needs to read UTF-8.")
    private boolean bom;

    @Option(names = "--verbatim", description = "Write no apostrophe before text that looks like a formula.")
    private boolean verbatim;

    @Option(names = "--accept-losses", description = "Write the JSON value null even where it reads as NULL.")
    private boolean acceptsLosses;

    @Option(names = "--overwrite", description = "Replace the file if it exists.")
    private boolean overwrite;

    @Mixin
    private ConnectionOptions connections;

    private char fieldSeparator;
    private BooleanSupplier cancelled = () -> false;

    @Override
    public Integer call() throws IOException, SQLException {
        checkOptions();
        try (Connection connection = connections.openExisting("export", url);
                Statement statement = connection.createStatement()) {
            String sql = sql(connection);
            if (connection.isWrapperFor(DatabaseJobs.class)) {
                statement.execute("SET LAZY_QUERY_EXECUTION TRUE");
            }
            // At this level, the subqueries of all rows read the same snapshot.
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            connection.setAutoCommit(false);
            export(statement, sql);
            connection.rollback();
        }
        return 0;
    }

    /** Exports in the session of the shell, whose transaction and settings stay as they are. */
    public void runWith(Statement statement, BooleanSupplier isCancelled) throws IOException, SQLException {
        checkOptions();
        cancelled = isCancelled;
        export(statement, sql(statement.getConnection()));
    }

    private String sql(Connection connection) throws SQLException {
        return query != null ? query : table(connection).selectAll(connection);
    }

    private void export(Statement statement, String sql) throws IOException, SQLException {
        try (ResultSet result = statement.executeQuery(sql)) {
            ResultExport export = new ResultExport(result);
            if (!acceptsLosses) {
                export.refuseJsonNull();
            }
            System.err.println("Exported " + Progress.counted(export(export), "row", "rows") + ".");
        }
    }

    private void checkOptions() {
        boolean hasName = !fileName.equals("-");
        if (fileName.startsWith("jdbc:")) {
            throw new UsageException("the URL comes first: flotilla export URL FILE");
        }
        if (table != null ? query != null : query == null && !hasName) {
            throw new UsageException("export wants either --table or --query");
        }
        if (FileFormat.extension(fileName).equals("parquet")) {
            throw new UsageException(RowFile.PARQUET_ADVICE);
        }
        if (format == null) {
            format = hasName ? FileFormat.ofName(fileName) : FileFormat.CSV;
        }
        if (format == null) {
            throw new UsageException("the name " + fileName + " does not end with .csv, .tsv or .jsonl; add --format");
        }
        if (hasName && Files.exists(Path.of(fileName))) {
            if (!Files.isRegularFile(Path.of(fileName))) {
                throw new UsageException(fileName + " is not a regular file; use - to write to standard output");
            }
            if (!overwrite) {
                throw new CliException(fileName + " exists; add --overwrite to replace it");
            }
        } else if (hasName
                && !Files.isDirectory(Path.of(fileName).toAbsolutePath().getParent())) {
            throw new CliException("the directory of " + fileName + " does not exist; create it first");
        }
        fieldSeparator = separator != null ? FileFormat.separator(separator) : format == FileFormat.TSV ? '\t' : ',';
    }

    private TableName table(Connection connection) throws SQLException {
        return table != null ? TableName.parse(connection, table) : TableName.ofFile(connection, Path.of(fileName));
    }

    /** The file gets its name only when it is complete, so that a failed export cannot be taken for the table. */
    private long export(ResultExport rows) throws IOException, SQLException {
        if (fileName.equals("-")) {
            return write(rows, new CheckedOutput(System.out));
        }
        Path file = Path.of(fileName);
        Path partial = Path.of(fileName + "." + ProcessHandle.current().pid() + ".partial");
        partial.toFile().deleteOnExit();
        try {
            long count;
            try (OutputStream plain = Files.newOutputStream(partial);
                    OutputStream out = fileName.toLowerCase(Locale.ROOT).endsWith(".gz")
                            ? new GZIPOutputStream(plain, BUFFER_BYTES)
                            : plain) {
                count = write(rows, out);
            }
            LocalFiles.syncFile(partial);
            LocalFiles.rename(partial, file);
            return count;
        } finally {
            Files.deleteIfExists(partial);
        }
    }

    private long write(ResultExport rows, OutputStream bytes) throws IOException, SQLException {
        Writer encoder = new OutputStreamWriter(bytes, StandardCharsets.UTF_8.newEncoder()) {
            @Override
            public void write(char[] chars, int offset, int length) throws IOException {
                if (cancelled.getAsBoolean()) {
                    throw new CliException("the export was cancelled");
                }
                super.write(chars, offset, length);
            }
        };
        Writer out = new BufferedWriter(encoder, BUFFER_BYTES);
        if (bom) {
            out.write('\ufeff');
        }
        try {
            long count = format == FileFormat.JSONL
                    ? rows.writeJsonLines(out)
                    : rows.writeCsv(new CsvOutput(out, fieldSeparator, !verbatim));
            out.flush();
            return count;
        } catch (MalformedInputException e) {
            throw new CliException(
                    "a string has half of a surrogate pair, which UTF-8 cannot store; correct it, or omit it with --query",
                    e);
        }
    }

    /** A PrintStream hides its errors, so the export would continue after the end of a pipe, or on a full disk. */
    private static final class CheckedOutput extends OutputStream {
        private final PrintStream out;

        CheckedOutput(PrintStream out) {
            this.out = out;
        }

        @Override
        public void write(int b) {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            out.write(bytes, offset, length);
            if (out.checkError()) {
                throw new CliException("the export has stopped");
            }
        }
    }
}
