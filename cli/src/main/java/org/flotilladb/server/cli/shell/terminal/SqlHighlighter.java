package org.flotilladb.server.cli.shell.terminal;

import org.flotilladb.engine.SqlToken;
import org.flotilladb.server.cli.shell.output.SqlWords;
import org.jline.reader.LineReader;
import org.jline.reader.impl.DefaultHighlighter;
import org.jline.utils.AttributedString;
import org.jline.utils.AttributedStringBuilder;
import org.jline.utils.AttributedStyle;

/** Colors the input by its tokens. It uses the basic colors, which each theme of a terminal keeps readable. */
final class SqlHighlighter extends DefaultHighlighter {
    /** The input is colored again after each key. */
    private static final int MAX_CHARS = 20_000;

    @Override
    public AttributedString highlight(LineReader reader, String buffer) {
        // JLine shows the match of a search, a selection, and control characters.
        AttributedString plain = super.highlight(reader, buffer);
        if (reader.getSearchTerm() != null
                || reader.getRegionActive() != LineReader.RegionType.NONE
                || buffer.length() > MAX_CHARS
                || !plain.toString().equals(buffer)
                || PromptParser.isCommand(buffer)) {
            return plain;
        }
        AttributedStringBuilder colored = new AttributedStringBuilder();
        SqlToken.stream(buffer).forEach(token -> {
            colored.append(buffer, colored.length(), token.start());
            colored.append(token.text(), style(token));
        });
        return colored.append(buffer, colored.length(), buffer.length()).toAttributedString();
    }

    private static AttributedStyle style(SqlToken token) {
        AttributedStyle plain = AttributedStyle.DEFAULT;
        return switch (token.kind()) {
            case WORD -> token.isIn(SqlWords.KEYWORDS) ? plain.foreground(AttributedStyle.CYAN) : plain;
            case STRING -> plain.foreground(AttributedStyle.GREEN);
            case NUMBER -> plain.foreground(AttributedStyle.MAGENTA);
            case COMMENT -> plain.faint();
            case QUOTED_NAME, PARAMETER, SYMBOL -> plain;
        };
    }
}
