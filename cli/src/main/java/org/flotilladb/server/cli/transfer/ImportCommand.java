package org.flotilladb.server.cli.transfer;

import java.io.EOFException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.zip.ZipException;
import org.flotilladb.base.DecodedText.UndecodableException;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.transfer.format.ReadOptions;
import org.flotilladb.server.cli.transfer.format.RowFile;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.flotilladb.server.cli.transfer.load.FileImport;
import org.flotilladb.server.cli.transfer.load.H2File;
import org.flotilladb.server.cli.transfer.load.H2Import;
import org.flotilladb.server.cli.transfer.load.ImportOptions;
import org.flotilladb.server.cli.transfer.types.NotationOptions;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The command {@code import} loads a file of rows into a table, or the file of an H2 database as a whole. */
@Command(
        name = "import",
        description =
                "Load a CSV, TSV, JSON Lines or .xlsx file into a table, or all tables of an H2 database (.mv.db).",
        footer = {
            "",
            "The command detects the separator, the header and the types. After an interruption, the",
            "same command continues. The exit code is 3 if it has rejected rows or left out objects."
        })
public final class ImportCommand implements Callable<Integer> {
    /** Differs from a failure, after which a script would repeat the import. */
    private static final int EXIT_INCOMPLETE = 3;

    @Parameters(index = "0", paramLabel = "URL", description = "A jdbc:flotilla: URL, or HOST:PORT of a cluster.")
    private String url;

    @Parameters(index = "1", paramLabel = "FILE", description = "The file, also with gzip; - for standard input.")
    private String fileName;

    @Mixin
    private ImportOptions options;

    @Mixin
    private ReadOptions reading;

    @Mixin
    private NotationOptions notations;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws IOException, SQLException {
        if (fileName.startsWith("jdbc:")) {
            throw new UsageException("the URL comes first: flotilla import URL FILE");
        }
        // The file is opened first, so that a wrong file does not create a database.
        try (SourceFile file = SourceFile.of(fileName)) {
            return run(file) ? 0 : EXIT_INCOMPLETE;
        } catch (KeySpaceException e) {
            throw new CliException(e.getMessage(), e);
        } catch (UndecodableException e) {
            throw new CliException(shownName() + ": " + EncodingOption.explain(e), e);
        } catch (ZipException | EOFException e) {
            throw SourceFile.damaged(fileName, e);
        }
    }

    /** Imports a file of rows in the session of the shell, and returns whether no row was rejected. */
    public boolean runWith(Connection connection, BooleanSupplier cancelled) throws IOException, SQLException {
        try (SourceFile file = SourceFile.of(fileName);
                FileImport rows = new FileImport(new RowFile(file, reading), notations, options)) {
            // The standard output of the shell has only the rows of queries.
            return rows.run(connection, System.err, cancelled);
        } catch (KeySpaceException e) {
            throw new CliException(e.getMessage(), e);
        } catch (UndecodableException e) {
            throw new CliException(shownName() + ": " + EncodingOption.explain(e), e);
        } catch (ZipException | EOFException e) {
            throw SourceFile.damaged(fileName, e);
        }
    }

    private boolean run(SourceFile file) throws IOException, SQLException {
        try {
            if (H2File.matches(file)) {
                try (H2Import database = new H2Import(file, options)) {
                    database.open();
                    try (Connection connection = connectToFlotilla()) {
                        return database.run(connection);
                    }
                }
            }
            try (FileImport rows = new FileImport(new RowFile(file, reading), notations, options);
                    Connection connection = connectToFlotilla()) {
                return rows.run(connection, System.out, () -> false);
            }
        } catch (UsageException e) {
            throw e;
        } catch (CliException e) {
            throw new CliException(shownName() + ": " + e.getMessage(), e);
        }
    }

    private String shownName() {
        return fileName.equals("-") ? "standard input" : fileName;
    }

    private Connection connectToFlotilla() throws SQLException {
        if (url.startsWith("jdbc:") && !url.startsWith("jdbc:flotilla:")) {
            throw new UsageException("import writes only to Flotilla, whose URLs begin with jdbc:flotilla:");
        }
        Connection connection =
                url.startsWith("jdbc:") ? connections.open(url) : connections.openExisting("import", url);
        connection.setAutoCommit(true);
        return connection;
    }
}
