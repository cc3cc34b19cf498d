package org.flotilladb.server.cli.shell;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.time.LocalTime;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.shell.output.MetaCommandText;
import org.flotilladb.server.cli.shell.output.OutputFormat;
import org.flotilladb.server.cli.shell.output.ResultDisplay;
import org.flotilladb.server.cli.shell.output.TextListing;

/** Runs one line with a command of the shell. Used by one thread. */
final class MetaCommandRunner {
    private static final String NODES =
            "SELECT STORE_ID, ADDRESS, STATE, ALIVE, REGIONS, LEADERS FROM FLOTILLA.STORES ORDER BY ADDRESS";
    private static final String REGIONS =
            "SELECT REGION_ID, KEY_RANGE, LEADER, REPLACE(PEERS, ',', ', ') PEERS, SIZE_BYTES FROM FLOTILLA.REGIONS";
    private static final String OF_TABLE = " WHERE REGION_ID IN (SELECT REGION_ID FROM FLOTILLA_REGIONS(?))";
    private static final String JOBS =
            "SELECT JOB_ID, KIND, STATE, PERCENT_DONE, DESCRIPTION, ERROR FROM FLOTILLA.JOBS ORDER BY JOB_ID";
    private static final String SESSIONS =
            "SELECT SESSION_ID, USER_NAME, STATE, BLOCKED_BY, STATEMENT FROM FLOTILLA.SESSIONS ORDER BY SESSION_ID";
    private static final String DATABASE_NOT_FOUND = "90146";
    private static final long DEFAULT_WATCH_MS = 2000;

    private final ShellSession session;
    private final ShellConnection database;
    private final ResultDisplay display;
    private final MetaCommandText text;
    private final String where;

    /** @param where the text before the error of a statement */
    MetaCommandRunner(ShellSession session, MetaCommandText text, String where) {
        this.session = session;
        this.database = session.database();
        this.display = session.display();
        this.text = text;
        this.where = where;
    }

    /** Returns false if the command has failed and has reported this itself. */
    boolean run(MetaCommand command) throws SQLException, IOException {
        if (!command.takesArguments() && !text.argument().isEmpty()) {
            throw usage(command);
        }
        try {
            return dispatch(command);
        } catch (SQLException e) {
            if (command != MetaCommand.COPY && CatalogReader.lacksRight(e)) {
                throw new CliException(text.name() + " is for administrators; \\c - USER logs in as one", e);
            }
            throw e;
        }
    }

    private boolean dispatch(MetaCommand command) throws SQLException, IOException {
        boolean succeeded = true;
        switch (command) {
            case DESCRIBE -> display.showListings(catalog().describe());
            case TABLES -> show(catalog().tables());
            case INDEXES -> show(catalog().indexes());
            case VIEWS -> show(catalog().views());
            case SEQUENCES -> show(catalog().sequences());
            case FUNCTIONS -> show(catalog().functions());
            case SCHEMAS -> show(catalog().schemas());
            case USERS -> show(catalog().users());
            case DATABASES -> show(catalog().databases());
            case TABLES_AND_VIEWS -> show(catalog().tablesAndViews());
            case DEFINITIONS -> display.showText(String.join("\n", catalog().definitions()));
            case NODES -> showCluster(NODES);
            case REGIONS -> showCluster(REGIONS + (text.argument().isEmpty() ? "" : OF_TABLE));
            case JOBS -> showCluster(JOBS);
            case SESSIONS -> showCluster(SESSIONS);
            case CONNECT -> connect();
            case INCLUDE -> succeeded = session.runFile(text.file());
            case INCLUDE_RELATIVE -> succeeded = session.runFile(session.besideScript(text.file()));
            case COPY -> succeeded = new CopyRequest(text.argument()).run(database, session.cancel());
            case EDIT -> edit();
            case GO -> succeeded = session.runLast(where, 1);
            case GO_EXPANDED -> succeeded = runExpanded();
            case WATCH -> succeeded = watch();
            case MODE -> setFormat(text.argument().isEmpty() ? display.format() : format(text.argument()));
            case EXPANDED -> expand();
            case HEADER -> {
                display.setShowsHeader(toggled(display.showsHeader()));
                display.note("The header of tabs and csv is " + (display.showsHeader() ? "on." : "off."));
            }
            case OUTPUT -> redirect();
            case TIMING -> {
                display.setShowsTime(toggled(display.showsTime()));
                display.note("Timing is " + (display.showsTime() ? "on." : "off."));
            }
            case SET -> set();
            case UNSET -> session.variables().remove(text.argument());
            case ECHO -> display.echo(String.join(" ", text.words()));
            case SYNTAX -> display.showText(SyntaxHelp.of(database.connection(), text.argument()));
            case HELP -> display.showText(MetaCommand.help());
            case QUIT -> session.quit();
        }
        return succeeded;
    }

    private CliException usage(MetaCommand command) {
        return new CliException("cannot use '" + text.argument() + "'; the command is " + command.usage());
    }

    private CatalogListings catalog() throws SQLException {
        return new CatalogListings(database.connection(), text.argument());
    }

    private void show(TextListing listing) throws SQLException, IOException {
        display.showListings(List.of(listing));
    }

    /** The argument of the command, if there is one, is the parameter of the query. */
    private void showCluster(String query) throws SQLException, IOException {
        if (!new CatalogReader(database.connection()).isFlotilla()) {
            throw new CliException(text.name() + " is only for Flotilla, whose URLs begin with jdbc:flotilla:");
        }
        long startNs = System.nanoTime();
        try (PreparedStatement statement = database.connection().prepareStatement(query)) {
            session.cancel().watch(statement);
            if (!text.argument().isEmpty()) {
                // The function takes a name without quotes.
                statement.setString(1, text.argument().replaceAll("\"(\"?)", "$1"));
            }
            try (ResultSet rows = statement.executeQuery()) {
                display.showRows(rows, System.nanoTime() - startNs);
            }
        }
    }

    private void connect() throws SQLException {
        List<String> words = text.words();
        if (words.size() > 2) {
            throw new CliException("too many arguments; the command is " + MetaCommand.CONNECT.usage());
        }
        if (database.inTransaction() && database.connection().isValid(2)) {
            throw new CliException("a transaction is open; end it with COMMIT or ROLLBACK, or with SET AUTOCOMMIT ON");
        }
        ShellDialog dialog = session.dialog();
        try {
            database.connect(
                    words.isEmpty() ? "-" : words.get(0),
                    words.size() < 2 ? null : words.get(1),
                    () -> dialog == null ? System.getenv("FLOTILLA_PASSWORD") : dialog.askPassword());
        } catch (SQLException | CliException e) {
            boolean isMissing = e instanceof SQLException sql && DATABASE_NOT_FOUND.equals(sql.getSQLState());
            String cause = isMissing
                    ? "there is no such database, and " + text.name() + " creates none"
                    : ErrorFormatter.of(e);
            throw new CliException(cause + ". Still connected to " + database.publicUrl() + ".", e);
        }
        for (SQLWarning w = database.connection().getWarnings(); w != null; w = w.getNextWarning()) {
            display.warning(ErrorFormatter.of(w));
        }
        display.note("Connected to " + database.publicUrl() + ".");
    }

    private void edit() throws IOException {
        if (session.dialog() == null) {
            throw new CliException(text.name() + " needs the prompt of a terminal");
        }
        if (!text.argument().isEmpty()) {
            session.dialog().edit(text.file());
            return;
        }
        Path file = Files.createTempFile("flotilla", ".sql");
        try {
            Files.writeString(file, session.lastSql().isEmpty() ? "" : session.lastSql() + ";\n");
            session.dialog().edit(file);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private boolean runExpanded() throws SQLException {
        OutputFormat format = display.format();
        display.setFormat(OutputFormat.VERTICAL);
        try {
            return session.runLast(where, 1);
        } finally {
            display.setFormat(format);
        }
    }

    private boolean watch() throws SQLException {
        long intervalMs = DEFAULT_WATCH_MS;
        long count = Long.MAX_VALUE;
        for (String word : text.words()) {
            String number = word.substring(word.indexOf('=') + 1);
            if (word.matches("(c|count)=[1-9]\\d{0,17}")) {
                count = Long.parseLong(number);
            } else if (word.matches("((i|interval)=)?\\d{0,9}\\.?\\d{1,9}")) {
                intervalMs = Math.round(Double.parseDouble(number) * 1000);
            } else {
                throw usage(MetaCommand.WATCH);
            }
        }
        display.setPages(false);
        try {
            do {
                display.note("\n" + LocalTime.now().format(DateTimeFormatter.ofPattern("HH:mm:ss")) + " (every "
                        + intervalMs / 1000.0 + " s, Ctrl-C stops)");
                if (!session.runLast(where, 1)) {
                    return false;
                }
            } while (--count > 0
                    && !display.isOutputClosed()
                    && !session.cancel().await(intervalMs));
            // The terminal shows ^C, so the prompt needs a new line.
            display.note("");
            return true;
        } finally {
            display.setPages(true);
        }
    }

    /** It also knows the names that SQLite has for these formats. */
    private static OutputFormat format(String name) {
        String known = switch (name.toLowerCase(Locale.ROOT)) {
            case "box", "column" -> "table";
            case "line" -> "vertical";
            default -> name;
        };
        return Arrays.stream(OutputFormat.values())
                .filter(format -> format.name().equalsIgnoreCase(known))
                .findFirst()
                .orElseThrow(() -> new CliException("there is no format '" + name + "'; there are "
                        + String.join(
                                ", ",
                                Arrays.stream(OutputFormat.values())
                                        .map(String::valueOf)
                                        .toList())));
    }

    private void expand() {
        if (text.argument().equalsIgnoreCase("auto")) {
            setFormat(OutputFormat.AUTO);
        } else {
            setFormat(toggled(display.format() == OutputFormat.VERTICAL) ? OutputFormat.VERTICAL : display.rowFormat());
        }
    }

    private void setFormat(OutputFormat format) {
        display.setFormat(format);
        display.note("The format is " + format + ".");
    }

    private boolean toggled(boolean present) {
        return text.argument().isEmpty() ? !present : ShellSession.isOn(text.name(), text.argument());
    }

    private void redirect() throws IOException {
        if (text.argument().isEmpty() || text.argument().equals("stdout")) {
            display.close();
        } else if (text.argument().startsWith("|")) {
            throw new CliException(text.name() + " writes to a file, and not to a program");
        } else if (Files.notExists(text.file().toAbsolutePath().resolveSibling("."))) {
            throw new CliException("the directory of " + text.file() + " does not exist");
        } else {
            display.redirect(text.file());
        }
    }

    private void set() throws SQLException, IOException {
        List<String> words = text.words();
        if (words.isEmpty()) {
            show(new TextListing(
                    List.of("Name", "Value"),
                    session.variables().all().entrySet().stream()
                            .map(variable -> List.of(variable.getKey(), variable.getValue()))
                            .toList()));
        } else {
            session.setVariable(words.get(0), String.join(" ", words.subList(1, words.size())));
        }
    }
}
