package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.BatchWriter;
import org.flotilladb.engine.JobInserts;
import org.flotilladb.engine.JobInserts.RefusedRow;
import org.flotilladb.engine.factory.CopiedRow;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ProgressBar;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.flotilladb.server.cli.transfer.format.SourceRow;
import org.flotilladb.server.cli.transfer.types.TableColumn;
import org.flotilladb.server.cli.transfer.types.TableName;

/** Imports a whole H2 database. Used by one thread. */
public final class H2Import implements AutoCloseable {
    private static final String TABLES = "SELECT TABLE_SCHEMA, TABLE_NAME FROM INFORMATION_SCHEMA.TABLES"
            + " WHERE TABLE_TYPE = 'BASE TABLE' AND STORAGE_TYPE IN ('CACHED', 'MEMORY')"
            + " AND UPPER(TABLE_SCHEMA) NOT IN ('INFORMATION_SCHEMA', 'PG_CATALOG') ORDER BY 1, 2";

    private final SourceFile file;
    private final ImportOptions options;
    private final long fingerprint;
    /** What commit 537623e has stored as the fingerprint. */
    private final long timeAndSize;

    /** Null if the present H2 reads the file. */
    private final OldH2File old;

    private Connection source;

    public H2Import(SourceFile file, ImportOptions options) throws IOException {
        if (options.table != null
                || options.errors != null
                || !options.primaryKey.isEmpty()
                || !options.skippedColumns.isEmpty()) {
            throw new UsageException("an H2 database is imported as a whole; omit --table, --errors, --primary-key and"
                    + " --skip-column");
        }
        this.file = file;
        this.options = options;
        this.fingerprint = options.dryRun ? 0 : file.checksum();
        this.timeAndSize = 31 * Files.getLastModifiedTime(file.path()).toMillis() + file.sizeBytes();
        this.old = options.h2Jar == null ? null : new OldH2File(options);
    }

    /** Opens the file. It comes before {@link #run}, so that a wrong file creates no database. */
    public void open() throws IOException {
        source = old == null ? H2File.open(file, options) : old.convert(file);
    }

    /** Returns whether nothing was left out. */
    public boolean run(Connection target) throws IOException, SQLException {
        if (!source.getSchema().equalsIgnoreCase(target.getSchema())) {
            throw new UsageException("an H2 database keeps its schemas; remove SCHEMA from the URL");
        }
        if (!source.getSchema().equals(target.getSchema())) {
            throw new CliException("only one of the two databases stores its names in lower case; import into a new"
                    + " database whose URL has DATABASE_TO_LOWER="
                    + source.getMetaData().storesLowerCaseIdentifiers());
        }
        H2Definitions definitions = new H2Definitions(source, options.acceptsLosses);
        if (old != null) {
            definitions.leaveOut(old.rejected());
        }
        List<TableName> tables = tables();
        System.out.println("File: H2 database, " + tables.size() + (tables.size() == 1 ? " table" : " tables"));
        if (options.dryRun) {
            for (TableName table : tables) {
                printTable(table, ImportJob.rows(table.countRows(source)));
            }
            System.out.println("Nothing was imported (--dry-run).");
        } else {
            try (ImportJob job = new ImportJob(target, file, "", this::isOfThisFile)) {
                copy(job, target, definitions, tables);
            }
        }
        if (!definitions.leftOut().isEmpty()) {
            System.out.println("Left out:");
            definitions.leftOut().forEach(line -> System.out.println("  " + line));
        }
        return options.dryRun || definitions.leftOut().isEmpty();
    }

    private boolean isOfThisFile(ImportCheckpoint checkpoint) {
        return checkpoint.fingerprint() == fingerprint || checkpoint.fingerprint() == timeAndSize;
    }

    private List<TableName> tables() throws SQLException {
        List<TableName> tables = new ArrayList<>();
        try (Statement statement = source.createStatement();
                ResultSet row = statement.executeQuery(TABLES)) {
            while (row.next()) {
                tables.add(new TableName(row.getString(1), row.getString(2)));
            }
        }
        return tables;
    }

    private void copy(ImportJob job, Connection target, H2Definitions definitions, List<TableName> tables)
            throws IOException, SQLException {
        boolean continues = begin(job, target, tables);
        try (Statement statement = target.createStatement()) {
            definitions.createBeforeRows(target, continues);
            // An earlier release may have begun the job with the foreign keys. The setting holds only in this process.
            statement.execute("SET REFERENTIAL_INTEGRITY FALSE");
            long totalRows = 0;
            try {
                for (int i = 0; i < tables.size(); i++) {
                    totalRows += copyTable(job, target, tables.get(i), i);
                }
            } finally {
                statement.execute("SET REFERENTIAL_INTEGRITY TRUE");
            }
            ProgressBar.onStandardError().following(() -> definitions.createAfterRows(target, continues));
            job.finish();
            System.out.println("Imported " + ImportJob.rows(totalRows) + ".");
        } catch (CliException | SQLException | KeySpaceException e) {
            String state = ImportJob.isCancellation(e)
                    ? ". The imported tables and rows remain."
                    : ". The same command continues the import.";
            throw new CliException(ImportJob.whyStopped(e) + state, e);
        }
    }

    /** Returns whether an unfinished job continues. */
    private boolean begin(ImportJob job, Connection target, List<TableName> tables) throws SQLException {
        List<TableName> existing = new ArrayList<>();
        for (TableName table : tables) {
            if (table.exists(target)) {
                existing.add(table);
            }
        }
        boolean isUnfinished = !job.committed().equals(ImportCheckpoint.START);
        if (isUnfinished && !options.restart && !existing.isEmpty()) {
            if (!isOfThisFile(job.committed()) || !hasCommittedRows(target, tables, job.committed())) {
                throw new CliException("the file or the imported tables have changed since job " + job.id()
                        + " was interrupted; drop these tables, and add --restart");
            }
            System.out.println("Continuing job " + job.id() + ".");
            return true;
        }
        if (!existing.isEmpty()) {
            throw new CliException("table " + existing.get(0) + " exists in both databases; drop it, or import into"
                    + " a new database");
        }
        job.discard();
        job.start();
        job.save(new ImportCheckpoint(0, 0, fingerprint, 0, 0));
        return isUnfinished;
    }

    private boolean hasCommittedRows(Connection target, List<TableName> tables, ImportCheckpoint checkpoint)
            throws SQLException {
        for (int i = 0; i <= checkpoint.table(); i++) {
            TableName table = tables.get(i);
            long expected = i < checkpoint.table() ? table.countRows(source) : checkpoint.readRows();
            if (table.exists(target) && table.countRows(target) < expected) {
                return false;
            }
        }
        return true;
    }

    /** Returns the number of rows that the table has received, including those of earlier runs. */
    private long copyTable(ImportJob job, Connection target, TableName table, int index)
            throws IOException, SQLException {
        long totalRows = table.countRows(source);
        if (!table.exists(target)) {
            printTable(table, "left out with its " + ImportJob.rows(totalRows));
            return 0;
        }
        List<TableColumn> columns = new ArrayList<>(TableColumn.of(source, table));
        columns.removeIf(TableColumn::isComputed);
        if (totalRows > 0 && columns.isEmpty()) {
            throw new CliException("table " + table + " has rows, but no column with values; drop it in H2");
        }
        long doneRows = doneRows(job, index);
        if (index < job.committed().table() || doneRows > 0) {
            if (totalRows > 0 && table.countRows(target) == 0) {
                throw new CliException("table " + table + " was dropped since job " + job.id() + " was interrupted;"
                        + " drop the other imported tables, and add --restart");
            }
        }
        if (index >= job.committed().table() && doneRows < totalRows) {
            int keysPerRow = job.keysPerRow(table);
            JobInserts.Insert insert = table.insert(columns);
            job.showsProgress(table, totalRows);
            String sql = "SELECT " + TableColumn.sqlList(columns) + " FROM " + table.sql() + " ORDER BY _ROWID_";
            try (Statement statement = source.createStatement();
                    ResultSet rows = statement.executeQuery(sql);
                    BatchWriter<Object[]> writer = new BatchWriter<>(
                            batch -> commit(job, table, insert, batch, index),
                            run -> job.commitRun(insert, run, after(job, index, run)))) {
                for (long i = 0; i < totalRows; i++) {
                    if (!rows.next()) {
                        throw damaged();
                    }
                    if (i >= doneRows) {
                        CopiedRow row = CopiedRow.of(rows, columns.size());
                        writer.add(row.values(), keysPerRow, row.sizeBytes());
                    }
                }
                writer.flush();
                if (rows.next()) {
                    throw damaged();
                }
            }
        }
        printTable(table, ImportJob.rows(totalRows));
        return totalRows;
    }

    private static long doneRows(ImportJob job, int index) {
        return job.committed().table() == index ? job.committed().readRows() : 0;
    }

    private static CliException damaged() {
        return new CliException("H2 counts other rows than it returns; repair the file with org.h2.tools.Recover");
    }

    private void commit(ImportJob job, TableName table, JobInserts.Insert insert, List<Object[]> batch, int index)
            throws SQLException {
        long doneRows = doneRows(job, index);
        job.commit(insert, batch, refused -> {
            if (!refused.isEmpty()) {
                RefusedRow first = refused.get(0);
                throw new CliException("table " + table + ", row " + (doneRows + first.index() + 1) + ": "
                        + ImportJob.message(first.cause()) + "; remove the cause in the imported table");
            }
            return after(job, index, batch);
        });
    }

    private ImportCheckpoint after(ImportJob job, int index, List<Object[]> batch) {
        return new ImportCheckpoint(index, doneRows(job, index) + batch.size(), fingerprint, 0, 0);
    }

    private static void printTable(TableName table, String state) {
        System.out.println("  " + SourceRow.printable(table.toString()) + ": " + state);
    }

    @Override
    public void close() throws IOException, SQLException {
        try (old) {
            if (source != null) {
                source.close();
            }
        }
    }
}
