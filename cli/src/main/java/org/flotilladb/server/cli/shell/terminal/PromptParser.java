package org.flotilladb.server.cli.shell.terminal;

import java.util.List;
import java.util.Locale;
import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.shell.StatementSplitter;
import org.jline.reader.CompletingParsedLine;
import org.jline.reader.EOFError;
import org.jline.reader.ParsedLine;
import org.jline.reader.Parser;

/** Tells JLine whether the input needs further lines, and which word the cursor is in. Stateless. */
final class PromptParser implements Parser {

    @Override
    public ParsedLine parse(String line, int cursor, ParseContext context) {
        if (context == ParseContext.ACCEPT_LINE && !StatementSplitter.isComplete(withCommands(line))) {
            throw new EOFError(-1, -1, "a statement ends with ;");
        }
        return new CursorWord(line, context == ParseContext.COMPLETE ? wordStart(line, cursor) : cursor, cursor);
    }

    @Override
    public boolean isEscapeChar(char c) {
        return false;
    }

    /** Replaces the words that people try first by their commands. */
    static String withCommands(String input) {
        return switch (input.strip().replaceFirst("\\s*;$", "").toLowerCase(Locale.ROOT)) {
            case "exit", "quit" -> "\\q";
            case "help", "?" -> "\\?";
            default -> input;
        };
    }

    static boolean isCommand(String input) {
        return input.stripLeading().startsWith("\\") || input.stripLeading().startsWith(".");
    }

    private static int wordStart(String line, int cursor) {
        String before = line.substring(0, cursor);
        if (isCommand(before) && !ShellCompleter.wantsName(before)) {
            int start = before.lastIndexOf(' ') + 1;
            return before.startsWith("'", start) ? start + 1 : start;
        }
        SqlToken last = SqlToken.stream(before).reduce(SqlToken.NONE, (earlier, later) -> later);
        return last.isName() && last.end() == cursor ? last.start() : cursor;
    }

    /** The part of a word before the cursor. JLine logs a warning for any type other than {@link CompletingParsedLine}. */
    private record CursorWord(String line, int start, int cursor) implements CompletingParsedLine {
        @Override
        public CharSequence escape(CharSequence candidate, boolean complete) {
            return candidate;
        }

        @Override
        public int rawWordCursor() {
            return cursor - start;
        }

        @Override
        public int rawWordLength() {
            return cursor - start;
        }

        @Override
        public String word() {
            return line.substring(start, cursor);
        }

        @Override
        public int wordCursor() {
            return cursor - start;
        }

        @Override
        public int wordIndex() {
            return 0;
        }

        @Override
        public List<String> words() {
            return List.of(word());
        }
    }
}
