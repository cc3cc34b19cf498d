package org.flotilladb.server.cli.transfer.format;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.common.UsageException;
import picocli.CommandLine.Option;

/** The options of {@code import} that replace what it detects about the text of a file. Null: detect it. */
public final class ReadOptions {
    @Option(names = "--format", paramLabel = "NAME", description = "csv, tsv or jsonl.")
    FileFormat format;

    @Option(names = "--encoding", paramLabel = "NAME", description = EncodingOption.DESCRIPTION)
    String encoding;

    @Option(names = "--separator", paramLabel = "CHAR", description = "The character between fields, or tab.")
    String separator;

    @Option(names = "--header-line", paramLabel = "N", description = "The line with the names of the columns.")
    Integer headerLine;

    @Option(
            names = "--skip",
            paramLabel = "N",
            description = "Skip N lines before the header, or before the first row.")
    Integer skippedLines;

    @Option(names = "--no-header", description = "The first line is a row. Fields fill the columns in their order.")
    boolean noHeader;

    @Option(names = "--no-quotes", description = "Quotes are ordinary characters.")
    boolean noQuotes;

    @Option(names = "--null", paramLabel = "TEXT", description = "A further text that means NULL, such as n/a.")
    List<String> nullTexts = new ArrayList<>();

    @Option(names = "--verbatim", description = "Keep spaces around values, and apostrophes before formulas.")
    boolean verbatim;

    @Option(names = "--sheet", paramLabel = "NAME", description = "The sheet of a workbook that has several.")
    String sheet;

    /** The line of the header or of the first row, as far as the options state it. */
    long firstLine() {
        if (headerLine != null && (headerLine < 1 || noHeader)) {
            throw new UsageException("--header-line wants a line from 1, and excludes --no-header");
        }
        if (skippedLines != null && (skippedLines < 0 || headerLine != null)) {
            throw new UsageException("--skip wants a number of lines from 0, and excludes --header-line");
        }
        return headerLine != null ? headerLine : skippedLines == null ? 1 : skippedLines + 1L;
    }
}
