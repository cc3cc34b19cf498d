package org.flotilladb.engine;

import java.util.Optional;

/**
 * Separates the code of an SQL text from its literals, quoted names and comments, by the rules of H2's tokenizer. The driver, the engine
 * and the shell use it to search a text before H2 parses it. It depends only on the JDK, so the shell works without H2. Names in brackets,
 * which H2 knows only in the mode MSSQLServer, are code. Not safe for use by several threads.
 */
public final class SqlScanner {
    /** Continues a sentence about a statement of more than {@link #maxStatementChars}. */
    public static final String TOO_LONG =
            "is too long for this heap; check that its quotes and comments are closed, or raise the heap with -Xmx";

    /** A statement is on the heap several times while it is split and parsed. */
    private static final int HEAP_FRACTION = 16;

    private enum Part {
        CODE,
        LINE_COMMENT,
        BLOCK_COMMENT,
        /** Ends with the character that began it. A doubled quote ends the part and begins the next one. */
        QUOTED,
        DOLLAR_QUOTED
    }

    /** H2 needs no space between a number and a name, so the scanner follows each number to its end. */
    private enum Lexeme {
        /** A name or keyword, which may contain {@code $$}. */
        WORD,
        /** {@code ?} or {@code $}, and the digits of an index. */
        PARAMETER,
        INTEGER,
        /** The letter L after an integer. */
        SUFFIX,
        FRACTION,
        EXPONENT,
        OTHER
    }

    private Part part = Part.CODE;
    private char quote;
    /** The number of open comments. H2 nests them. */
    private int depth;
    /** The character before the next one, or 0 if it was the end of a delimiter. */
    private char previous;
    /** What the previous character belongs to. */
    private Lexeme lexeme = Lexeme.OTHER;

    /**
     * Returns the code of a text, with the same length. Comments and white space become spaces, and characters within quotes become
     * {@code _}. So a search finds only keywords, and its positions are valid in the text, too.
     */
    public static String code(String sql) {
        SqlScanner scanner = new SqlScanner();
        char[] code = sql.toCharArray();
        for (int i = 0; i < code.length; i++) {
            char c = code[i];
            boolean wasComment = scanner.inComment();
            boolean wasQuoted = scanner.inQuotes();
            scanner.accept(c);
            if (scanner.inComment() && !wasComment) {
                code[i - 1] = ' ';
            }
            if (wasComment || scanner.inComment()) {
                code[i] = ' ';
            } else if (wasQuoted && scanner.inQuotes()) {
                code[i] = '_';
            } else if (c <= ' ' || Character.isSpaceChar(c)) {
                code[i] = ' ';
            }
        }
        return new String(code);
    }

    /** Reads the next character of the text. Returns whether it is code, and so whether a semicolon ends the statement. */
    public boolean accept(char c) {
        char before = previous;
        previous = c;
        switch (part) {
            case CODE -> acceptCode(before, c);
            case LINE_COMMENT -> endIf(c == '\n' || c == '\r');
            case QUOTED -> endIf(c == quote);
            case DOLLAR_QUOTED -> endIf(before == '$' && c == '$');
            case BLOCK_COMMENT -> {
                if (before == '/' && c == '*') {
                    begin(Part.BLOCK_COMMENT);
                } else if (before == '*' && c == '/') {
                    depth--;
                    previous = 0;
                    endIf(depth == 0);
                }
            }
        }
        return part == Part.CODE;
    }

    private void acceptCode(char before, char c) {
        if (c == '\'' || c == '"' || c == '`') {
            quote = c;
            begin(Part.QUOTED);
        } else if (c == before && (c == '-' || c == '/')) {
            begin(Part.LINE_COMMENT);
        } else if (before == '/' && c == '*') {
            begin(Part.BLOCK_COMMENT);
        } else if (before == '$' && c == '$' && lexeme != Lexeme.WORD) {
            begin(Part.DOLLAR_QUOTED);
        } else {
            lexeme = nextLexeme(before, c);
        }
    }

    private Lexeme nextLexeme(char before, char c) {
        // Outside quotes, H2 accepts a supplementary character only in a name.
        if (Character.isSurrogate(c) || (lexeme == Lexeme.WORD && Character.isJavaIdentifierPart(c))) {
            return Lexeme.WORD;
        }
        boolean isDigit = c >= '0' && c <= '9';
        boolean hasMantissa = lexeme == Lexeme.INTEGER || lexeme == Lexeme.FRACTION;
        if ((isDigit && lexeme == Lexeme.PARAMETER)
                || ((isDigit || c == '_') && (hasMantissa || lexeme == Lexeme.EXPONENT))
                || ((c == '+' || c == '-') && lexeme == Lexeme.EXPONENT && (before == 'E' || before == 'e'))) {
            return lexeme;
        } else if (hasMantissa && (c == 'E' || c == 'e')) {
            return Lexeme.EXPONENT;
        } else if (lexeme == Lexeme.INTEGER && (c == 'L' || c == 'l')) {
            return Lexeme.SUFFIX;
        } else if (lexeme == Lexeme.INTEGER && c == '.') {
            return Lexeme.FRACTION;
        } else if (isDigit) {
            return before == '.' ? Lexeme.FRACTION : Lexeme.INTEGER;
        } else if (c == '?' || c == '$') {
            return Lexeme.PARAMETER;
        }
        return Character.isJavaIdentifierStart(c) ? Lexeme.WORD : Lexeme.OTHER;
    }

    /** @param start the position of a digit, or of a point before one */
    static int endOfNumber(String sql, int start) {
        SqlScanner scanner = new SqlScanner();
        scanner.accept(sql.charAt(start));
        int end = start + 1;
        while (end < sql.length() && scanner.accept(sql.charAt(end)) && scanner.inNumber()) {
            end++;
        }
        return end;
    }

    private boolean inNumber() {
        return lexeme != Lexeme.WORD && lexeme != Lexeme.PARAMETER && lexeme != Lexeme.OTHER;
    }

    private void begin(Part next) {
        part = next;
        depth += next == Part.BLOCK_COMMENT ? 1 : 0;
        previous = 0;
        lexeme = Lexeme.OTHER;
    }

    private void endIf(boolean ends) {
        if (ends) {
            part = Part.CODE;
            previous = 0;
        }
    }

    /** Whether the text has ended within quotes or a block comment. */
    public boolean isOpen() {
        return inQuotes() || part == Part.BLOCK_COMMENT;
    }

    private boolean inQuotes() {
        return part == Part.QUOTED || part == Part.DOLLAR_QUOTED;
    }

    private boolean inComment() {
        return part == Part.LINE_COMMENT || part == Part.BLOCK_COMMENT;
    }

    /**
     * Describes the comment or quote that a script leaves open, and which therefore hides the rest of it.
     *
     * @param firstLine the number of the line in which the text begins
     */
    public static Optional<String> unclosed(String sql, int firstLine) {
        SqlScanner scanner = new SqlScanner();
        int openedAt = 0;
        for (int i = 0; i < sql.length(); i++) {
            openedAt = scanner.isOpen() ? openedAt : i;
            scanner.accept(sql.charAt(i));
        }
        String rest = " that begins in line " + (firstLine + lineBreaks(sql.substring(0, openedAt))) + " is not closed";
        return Optional.ofNullable(
                switch (scanner.part) {
                    case BLOCK_COMMENT -> "the comment" + rest + "; each /* within it needs a */ of its own";
                    case DOLLAR_QUOTED -> "the block" + rest + "; end it with $$";
                    case QUOTED -> "the quote" + rest + "; within a quote, write " + scanner.quote + " twice";
                    case CODE, LINE_COMMENT -> null;
                });
    }

    /** A line ends with LF, with CR, or with both. */
    public static int lineBreaks(CharSequence text) {
        int count = 0;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            count += c == '\r' || (c == '\n' && (i == 0 || text.charAt(i - 1) != '\r')) ? 1 : 0;
        }
        return count;
    }

    /** The length at which the reader of a script gives up, because a quote is probably not closed. */
    public static long maxStatementChars() {
        return Math.min(1 << 29, Runtime.getRuntime().maxMemory() / HEAP_FRACTION);
    }
}
