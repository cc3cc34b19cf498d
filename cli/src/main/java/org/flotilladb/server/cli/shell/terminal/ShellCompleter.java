package org.flotilladb.server.cli.shell.terminal;

import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.shell.CatalogReader;
import org.flotilladb.server.cli.shell.MetaCommand;
import org.flotilladb.server.cli.shell.ShellConnection;
import org.flotilladb.server.cli.shell.output.OutputFormat;
import org.flotilladb.server.cli.shell.output.SqlWords;
import org.jline.builtins.Completers;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import org.jline.reader.impl.CompletionMatcherImpl;

/** Completes commands, their arguments, and SQL. It reads the catalog only when Tab is pressed. Used by one thread. */
final class ShellCompleter implements Completer {
    private static final Set<String> WITH_NAME =
            SqlWords.words("\\d \\d+ \\dt \\di \\dv \\ds \\regions \\copy .tables .schema");
    private static final Set<String> WITH_FILE = SqlWords.words("\\i \\o \\e \\copy .read .output");

    private final ShellConnection database;

    ShellCompleter(ShellConnection database) {
        this.database = database;
    }

    /** Matches the start of a name in any letter case, also if the name needs quotes and the user has typed none. */
    static final class NameMatcher extends CompletionMatcherImpl {
        @Override
        public void compile(
                Map<LineReader.Option, Boolean> options,
                boolean prefix,
                CompletingParsedLine line,
                boolean caseInsensitive,
                int errors,
                String originalGroupName) {
            reset(caseInsensitive);
            String typed = key(line.word());
            exact = candidate -> false;
            matchers = List.of(simpleMatcher(candidate -> key(candidate).startsWith(typed)));
        }

        private static String key(String word) {
            return (word.startsWith("\"") ? word.substring(1) : word).toLowerCase(Locale.ROOT);
        }
    }

    /** Whether the text is a command whose first argument, a table, has begun and not ended. */
    static boolean wantsName(String beforeCursor) {
        String[] parts = beforeCursor.stripLeading().split("\\s+", 2);
        return parts.length == 2 && WITH_NAME.contains(parts[0]) && parts[1].matches("(?:\"[^\"]*+\"?|[^\\s\"(])*+");
    }

    @Override
    public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
        String before = line.line().substring(0, line.cursor());
        int wordStart = line.cursor() - line.word().length();
        String[] words = before.stripLeading().split("\\s+", -1);
        try {
            if (!PromptParser.isCommand(before)) {
                candidates.addAll(sql(line.word()).at(line.line(), wordStart));
            } else if (words.length == 1) {
                for (MetaCommand command : MetaCommand.values()) {
                    String name = command.names().get(0);
                    candidates.add(new Candidate(name, name, null, command.purpose(), null, null, true));
                }
            } else if (wantsName(before)) {
                List<SqlToken> tokens = SqlToken.code(
                        before.substring(0, wordStart).stripLeading().substring(words[0].length()));
                candidates.addAll(sql(line.word()).objects(SqlToken.at(tokens, tokens.size() - 2), object -> true));
            } else if (words[0].equals("\\copy") && words.length == 3) {
                Stream.of("from", "to").map(Candidate::new).forEach(candidates::add);
            } else if (WITH_FILE.contains(words[0])) {
                new Completers.FileNameCompleter().complete(reader, line, candidates);
            } else {
                choices(words[0]).map(Candidate::new).forEach(candidates::add);
            }
        } catch (SQLException | CliException e) {
            // A message would destroy the input on the screen. The next statement reports what is wrong.
        }
    }

    private SqlCandidates sql(String word) throws SQLException {
        return new SqlCandidates(new CatalogReader(database.connection()), word);
    }

    private static Stream<String> choices(String command) {
        return switch (command) {
            case ".mode" -> Arrays.stream(OutputFormat.values()).map(String::valueOf);
            case "\\x" -> Stream.of("on", "off", "auto");
            case "\\timing", ".headers" -> Stream.of("on", "off");
            case "\\h" -> SqlWords.STATEMENTS.stream();
            default -> Stream.of();
        };
    }
}
