package org.flotilladb.server.cli.shell;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.flotilladb.server.cli.common.CliException;

/** The commands of the shell, with their names and their help. {@code MetaCommandRunner} runs them. */
public enum MetaCommand {
    DESCRIBE("\\d \\d+", "[PATTERN]", "describe tables and views, or list all objects"),
    TABLES("\\dt \\dt+", "[PATTERN]", "list tables"),
    INDEXES("\\di \\di+ .indexes", "[PATTERN]", "list indexes"),
    VIEWS("\\dv \\dv+", "[PATTERN]", "list views"),
    SEQUENCES("\\ds \\ds+", "[PATTERN]", "list sequences"),
    FUNCTIONS("\\df \\df+", "[PATTERN]", "list the functions that users have created"),
    SCHEMAS("\\dn \\dn+", "[PATTERN]", "list schemas"),
    USERS("\\du \\du+", "[PATTERN]", "list users and roles"),
    DATABASES("\\l \\l+ \\list .databases", "[PATTERN]", "list databases"),
    TABLES_AND_VIEWS(".tables", "[PATTERN]", "list tables and views"),
    DEFINITIONS(".schema", "[PATTERN]", "show the statements that create the objects"),
    NODES("\\nodes", "", "list the nodes of the cluster"),
    REGIONS("\\regions", "[TABLE]", "list the Regions of the cluster or of a table"),
    JOBS("\\jobs", "", "list schema changes, imports and backups"),
    SESSIONS("\\sessions", "", "list the sessions of the database"),
    CONNECT("\\c \\connect", "[NAME|URL|- [USER]]", "connect to another database, or again"),
    INCLUDE("\\i \\include .read", "FILE", "run a script"),
    INCLUDE_RELATIVE("\\ir \\include_relative", "FILE", "run a script that is beside the running one"),
    COPY("\\copy", "TABLE FROM|TO FILE", "import or export rows; also (QUERY) TO FILE"),
    EDIT("\\e \\edit", "[FILE]", "edit the last statement or a file"),
    GO("\\g", "", "run the last statement again"),
    GO_EXPANDED("\\gx \\G", "", "the same, with a line for each value"),
    WATCH("\\watch", "[SECONDS] [c=COUNT]", "repeat the last statement until Ctrl-C"),
    MODE(".mode", "[FORMAT]", "show or set the format of results"),
    EXPANDED("\\x", "[on|off|auto]", "show a line for each value"),
    HEADER(".headers", "[on|off]", "show the names of columns in tabs and csv"),
    OUTPUT("\\o \\out .output", "[FILE]", "write results to a file, or show them again"),
    TIMING("\\timing .timer", "[on|off]", "show the time of each statement"),
    SET("\\set", "[NAME [VALUE]]", "set a variable for :NAME, :'NAME' and :\"NAME\""),
    UNSET("\\unset", "NAME", "remove a variable"),
    ECHO("\\echo", "[TEXT]", "print the text"),
    SYNTAX("\\h \\help", "[TOPIC]", "show the syntax of a statement or function"),
    HELP("\\? .help", "", "show this help"),
    QUIT("\\q \\quit .quit .exit", "", "leave; also exit, quit and Ctrl-D");

    /** Commands of psql and SQLite, and what does their job here. */
    private static final Map<String, String> ALTERNATIVES = Map.of(
            "\\a", ".mode tabs",
            "\\t", ".headers off",
            "\\pset", ".mode",
            "\\dp", "TABLE INFORMATION_SCHEMA.RIGHTS;",
            "\\conninfo", "SELECT DATABASE(), CURRENT_USER;",
            ".import", "\\copy TABLE FROM FILE",
            ".dump", "SCRIPT;");

    private final String names;
    private final String arguments;
    private final String purpose;

    MetaCommand(String names, String arguments, String purpose) {
        this.names = names;
        this.arguments = arguments;
        this.purpose = purpose;
    }

    /** Returns the command with this name or alias. */
    public static MetaCommand named(String name) {
        return Arrays.stream(values())
                .filter(command -> command.names().contains(name))
                .findFirst()
                .orElseThrow(() -> new CliException("there is no command " + name + "; "
                        + (ALTERNATIVES.containsKey(name)
                                ? "use " + ALTERNATIVES.get(name)
                                : "\\? lists the commands")));
    }

    /** The name, and then the aliases. */
    public List<String> names() {
        return List.of(names.split(" "));
    }

    public String purpose() {
        return purpose;
    }

    /** The name with the arguments. */
    String usage() {
        return (names().get(0) + " " + arguments).strip();
    }

    boolean takesArguments() {
        return !arguments.isEmpty();
    }

    /** Whether it may follow a statement without a semicolon. */
    boolean takesStatement() {
        return this == EDIT || this == GO || this == GO_EXPANDED || this == WATCH || this == QUIT;
    }

    static String help() {
        StringBuilder help = new StringBuilder("A statement ends with a semicolon, a command with its line.\n\n");
        for (MetaCommand command : values()) {
            help.append(String.format("  %-28s%s\n", command.usage(), command.purpose));
        }
        return help + """

                A PATTERN is NAME or SCHEMA.NAME, where * is any text.
                Tab completes, Ctrl-R searches the history, and Ctrl-C cancels.""";
    }
}
