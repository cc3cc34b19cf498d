package org.flotilladb.server.cli;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.shell.ShellSession;
import org.flotilladb.server.cli.shell.output.OutputFormat;
import picocli.CommandLine.Option;

/** The options of {@code shell} that say how statements run, and how their results are printed. */
final class ShellOptions {
    @Option(
            names = "--format",
            paramLabel = "NAME",
            description = "The format of results: ${COMPLETION-CANDIDATES}. By default, table at a terminal and"
                    + " otherwise tabs.")
    private OutputFormat format;

    @Option(
            names = {"-t", "--no-header"},
            description = "Omit the names of the columns in the formats tabs and csv.")
    private boolean omitsHeader;

    @Option(
            names = {"-1", "--single-transaction"},
            description = "Commit all statements together, or none after an error.")
    private boolean isSingleTransaction;

    @Option(
            names = "--continue-on-error",
            description = "Run the remaining statements after an error. The exit code is still 1.")
    private boolean continuesOnError;

    @Option(
            names = {"-v", "--set"},
            paramLabel = "NAME=VALUE",
            description = "Set a variable, as \\set does. May be given several times.")
    private List<String> variables = new ArrayList<>();

    @Option(names = "--encoding", paramLabel = "NAME", description = EncodingOption.DESCRIPTION)
    private String encoding;

    /** Null unless it is given. */
    String encoding() {
        return encoding;
    }

    boolean isSingleTransaction() {
        return isSingleTransaction;
    }

    /** Rejects the options that would have no effect, before a database is opened. */
    void check(boolean loadsDump, boolean hasPrompt) {
        if (variables.stream().anyMatch(variable -> variable.indexOf('=') < 1)) {
            throw new UsageException("--set wants NAME=VALUE");
        }
        if (loadsDump
                && (format != null || omitsHeader || isSingleTransaction || continuesOnError || !variables.isEmpty())) {
            throw new UsageException(
                    "--dialect loads a dump, and works without --format, --no-header, --single-transaction, --continue-on-error and --set");
        }
        variables.forEach(EncodingOption::checkArgument);
        if (isSingleTransaction && continuesOnError) {
            throw new UsageException("--single-transaction ends at the first error; omit it, or --continue-on-error");
        }
        if (isSingleTransaction && hasPrompt) {
            throw new UsageException("--single-transaction is for -c, -f and pipes; at the prompt, enter BEGIN;");
        }
    }

    void applyTo(ShellSession session) {
        if (format != null) {
            session.display().setFormat(format);
        }
        session.setEncoding(encoding);
        session.display().setShowsHeader(!omitsHeader);
        if (continuesOnError) {
            session.setVariable("ON_ERROR_STOP", "off");
        }
        for (String variable : variables) {
            int equals = variable.indexOf('=');
            session.setVariable(variable.substring(0, equals), variable.substring(equals + 1));
        }
    }
}
