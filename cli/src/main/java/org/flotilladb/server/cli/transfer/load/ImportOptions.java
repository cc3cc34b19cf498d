package org.flotilladb.server.cli.transfer.load;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The options of {@code import} that concern the table and the job. */
public final class ImportOptions {
    @Option(
            names = {"-t", "--table"},
            paramLabel = "NAME",
            description = "The table, which is created if necessary. By default, the name of the file.")
    String table;

    @Option(
            names = "--primary-key",
            paramLabel = "COLUMN",
            split = ",",
            description = "The primary key of a new table.")
    List<String> primaryKey = new ArrayList<>();

    @Option(names = "--skip-column", paramLabel = "NAME", description = "Omit a column of the file.")
    List<String> skippedColumns = new ArrayList<>();

    @Option(names = "--errors", paramLabel = "FILE", description = "Write rejected rows to this CSV file and continue.")
    Path errors;

    @Option(
            names = "--max-errors",
            paramLabel = "N",
            description = "With --errors, stop after more rejected rows (default: ${DEFAULT-VALUE}).")
    long maxErrors = 10_000;

    @Option(
            names = "--accept-losses",
            description = "Import an H2 database even without some of its tables, unique rules or foreign keys.")
    boolean acceptsLosses;

    @Option(names = "--dry-run", description = "Show what was detected, and import nothing.")
    boolean dryRun;

    @Option(names = "--restart", description = "Begin at the first row, although an earlier import is unfinished.")
    boolean restart;

    @Option(
            names = "--h2-user",
            paramLabel = "NAME",
            description = "An administrator of the H2 database (default: sa).")
    String h2User;

    @Option(
            names = "--h2-password",
            paramLabel = "PASSWORD",
            interactive = true,
            arity = "0..1",
            prompt = "Password of the H2 database: ",
            description = "The password of this user. Without a value the command asks for it.")
    String h2Password = "";

    @Option(
            names = "--h2-jar",
            paramLabel = "FILE",
            description = "The jar of H2 1.4, 2.0 or 2.1, for a file of that version.")
    Path h2Jar;

    @Option(
            names = "--h2-settings",
            paramLabel = "TEXT",
            description = "Settings from the URL of the H2 database, such as MODE=MySQL.")
    String h2Settings;
}
