package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.shell.output.MetaCommandText;
import org.flotilladb.server.cli.transfer.ExportCommand;
import org.flotilladb.server.cli.transfer.ImportCommand;
import picocli.CommandLine;

/** Translates psql's {@code \copy} to the command {@code import} or {@code export}, and runs it in the session. */
final class CopyRequest {
    private static final String FORMS = "\\copy TABLE FROM FILE, \\copy TABLE TO FILE or \\copy (QUERY) TO FILE";

    private final List<String> options = new ArrayList<>();
    private final boolean isImport;
    private final String fileName;

    CopyRequest(String text) {
        List<SqlToken> tokens = SqlToken.code(text);
        int directionAt = 0;
        int openAt = -1;
        for (int depth = 0; directionAt < tokens.size(); directionAt++) {
            SqlToken token = tokens.get(directionAt);
            if (depth == 0 && (token.is("FROM") || token.is("TO"))) {
                break;
            }
            openAt = openAt < 0 && token.is("(") ? token.start() : openAt;
            depth += token.is("(") ? 1 : token.is(")") ? -1 : 0;
        }
        if (directionAt == 0 || directionAt == tokens.size()) {
            throw new CliException("the command is " + FORMS);
        }
        SqlToken direction = tokens.get(directionAt);
        isImport = direction.is("FROM");
        addSource(text.substring(0, direction.start()).strip(), openAt);
        String rest = text.substring(direction.end()).strip();
        SqlToken first = SqlToken.head(rest, 1).get(0);
        boolean isQuoted = rest.startsWith("'") || rest.startsWith("\"");
        String written = isQuoted ? first.text() : rest.split("\\s", 2)[0];
        fileName = isQuoted ? MetaCommandText.path(first.unquoted()).toString() : unquotedFile(written);
        addOptions(rest.substring(written.length()));
    }

    private void addSource(String source, int openAt) {
        if (openAt < 0) {
            options.add("--table=" + source);
        } else if (isImport) {
            throw new CliException("\\copy FROM takes no list of columns; it finds them by the header of the file");
        } else if (!source.endsWith(")")) {
            throw new CliException("the command is " + FORMS);
        } else {
            String inner = source.substring(openAt + 1, source.length() - 1);
            options.add(
                    "--query=" + (openAt == 0 ? inner : "SELECT " + inner + " FROM " + source.substring(0, openAt)));
        }
    }

    private String unquotedFile(String word) {
        if (word.equalsIgnoreCase("stdout") && !isImport) {
            return "-";
        }
        if (word.isEmpty() || word.matches("(?i)-|p?stdin|p?stdout|program")) {
            throw new CliException("\\copy wants the name of a file; the commands import and export work with pipes");
        }
        return MetaCommandText.path(word).toString();
    }

    /** The options of psql come first. Those of import and export follow, and begin with two hyphens. */
    private void addOptions(String text) {
        int ownAt = SqlToken.stream(text)
                .filter(token -> token.kind() == SqlToken.Kind.COMMENT)
                .mapToInt(SqlToken::start)
                .findFirst()
                .orElse(text.length());
        List<SqlToken> tokens = SqlToken.code(text.substring(0, ownAt)).stream()
                .filter(token -> token.kind() != SqlToken.Kind.SYMBOL && !token.is("WITH") && !token.is("AS"))
                .toList();
        for (int i = 0; i < tokens.size(); i++) {
            SqlToken value = SqlToken.at(tokens, i + 1);
            switch (tokens.get(i).upper()) {
                case "CSV" -> options.add("--format=csv");
                case "FORMAT", "ENCODING", "NULL" -> {
                    options.add("--" + tokens.get(i).text().toLowerCase(Locale.ROOT) + "=" + value.unquoted());
                    i++;
                }
                case "DELIMITER" -> {
                    // E'\t' is a tab in psql, and --separator reads \t in the same way.
                    i += value.is("E") ? 2 : 1;
                    options.add("--separator=" + SqlToken.at(tokens, i).unquoted());
                }
                case "HEADER", "TRUE", "ON" -> {}
                case "FALSE", "OFF" -> options.add("--no-header");
                default ->
                    throw new CliException(
                            "\\copy has no option " + tokens.get(i).text() + "; it has FORMAT, DELIMITER,"
                                    + " HEADER, NULL, ENCODING and the options of import and export");
            }
        }
        options.addAll(new MetaCommandText("\\copy", text.substring(ownAt)).words());
    }

    /** Returns whether all rows were copied. */
    boolean run(ShellConnection database, CancelSignal cancel) throws IOException, SQLException {
        if (!isImport) {
            try (Statement statement = cancel.watch(database.connection().createStatement())) {
                parsed(new ExportCommand()).runWith(statement, cancel::isRaised);
            }
            return true;
        }
        if (!new CatalogReader(database.connection()).isFlotilla()) {
            throw new CliException("\\copy FROM writes only to Flotilla, whose URLs begin with jdbc:flotilla:");
        }
        if (database.inTransaction()) {
            throw new CliException("\\copy FROM commits its rows in steps, so it cannot be a part of a transaction");
        }
        return parsed(new ImportCommand()).runWith(database.connection(), cancel::isRaised);
    }

    private <T> T parsed(T command) {
        List<String> arguments = new ArrayList<>(options);
        // The session has the connection, so the URL is not used.
        arguments.addAll(List.of("--", "", fileName));
        try {
            new CommandLine(command)
                    .setCaseInsensitiveEnumValuesAllowed(true)
                    .setExpandAtFiles(false)
                    .parseArgs(arguments.toArray(String[]::new));
            return command;
        } catch (CommandLine.ParameterException e) {
            throw new CliException(
                    e.getMessage() + "; see 'flotilla " + (isImport ? "import" : "export") + " --help'", e);
        }
    }
}
