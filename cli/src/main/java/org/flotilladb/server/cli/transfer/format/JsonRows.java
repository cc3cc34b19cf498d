package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.server.cli.common.CliException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.StreamWriteConstraints;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.json.JsonReadFeature;

/**
 * Reads JSON objects as rows: one in each line, or an array or a sequence of objects with any line breaks. Only the
 * first form can continue after a syntax error. Used by one thread at a time.
 */
public final class JsonRows implements RowSource {
    private static final int MAX_DEPTH = 1000;

    /** Numbers stay text here, so their length costs no time. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(SourceRow.MAX_LENGTH_CHARS)
                    .maxNumberLength(SourceRow.MAX_LENGTH_CHARS)
                    .maxNestingDepth(MAX_DEPTH)
                    .build())
            .streamWriteConstraints(
                    StreamWriteConstraints.builder().maxNestingDepth(MAX_DEPTH).build())
            .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
            .enable(JsonReadFeature.ALLOW_TRAILING_COMMA)
            .build();

    private final Reader text;

    /** Null if each line has its own parser. */
    private final JsonParser whole;

    private final List<String> names = new ArrayList<>();
    private final Map<String, Integer> columns = new HashMap<>();
    private final char[] buffer = new char[1 << 14];
    private int position;
    private int limit;
    private boolean followsCarriageReturn;
    private long line;

    JsonRows(Reader text, boolean hasObjectPerLine) {
        this.text = text;
        this.whole = hasObjectPerLine ? null : JSON.createParser(ObjectReadContext.empty(), text);
    }

    @Override
    public SourceRow next() throws IOException {
        if (whole != null) {
            return nextOfWhole();
        }
        String source = readLine();
        while (source != null && source.isBlank()) {
            source = readLine();
        }
        if (source == null) {
            return null;
        }
        String problem;
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), source)) {
            SourceRow row = parser.nextToken() == JsonToken.START_OBJECT ? object(parser) : null;
            if (row != null && parser.nextToken() == null) {
                return row;
            }
            problem = "the line is not one JSON object";
        } catch (JacksonException e) {
            problem = invalid(e);
        }
        return new SourceRow(line, new String[] {source}, null, problem);
    }

    private SourceRow nextOfWhole() throws IOException {
        try {
            JsonToken token = whole.nextToken();
            while (token == JsonToken.END_ARRAY
                    || (token == JsonToken.START_ARRAY
                            && whole.streamReadContext().getParent().inRoot())) {
                token = whole.nextToken();
            }
            line = whole.currentTokenLocation().getLineNr();
            if (token != null && token != JsonToken.START_OBJECT) {
                throw new CliException("line " + line + " has a value that is not a JSON object; each row must be one");
            }
            return token == null ? null : object(whole);
        } catch (JacksonIOException e) {
            throw e.getCause();
        } catch (JacksonException e) {
            throw new CliException("line " + whole.currentLocation().getLineNr() + ": " + invalid(e), e);
        }
    }

    private static String invalid(JacksonException e) {
        String cause =
                e.getOriginalMessage().replaceFirst("(?s)\\s*(\\(start marker|\\(not recognized|: was exp).*", "");
        return "invalid JSON"
                + (e.getLocation() == null
                        ? ""
                        : " at character " + e.getLocation().getColumnNr()) + ": " + SourceRow.printable(cause);
    }

    private SourceRow object(JsonParser parser) {
        String[] values = new String[names.size()];
        SourceRow.Kind[] kinds = new SourceRow.Kind[values.length];
        String problem = null;
        int lengthChars = 0;
        for (String name = parser.nextName(); name != null; name = parser.nextName()) {
            int column = column(name);
            if (column >= values.length) {
                values = Arrays.copyOf(values, column + 1);
                kinds = Arrays.copyOf(kinds, column + 1);
            }
            if (kinds[column] != null) {
                problem = "the key " + SourceRow.shown(name) + " occurs twice";
            }
            kinds[column] = kind(parser.nextToken());
            values[column] = value(parser, line);
            lengthChars += values[column] == null ? 0 : values[column].length();
            if (lengthChars > SourceRow.MAX_LENGTH_CHARS) {
                throw SourceRow.tooLong(line);
            }
        }
        return new SourceRow(line, values, kinds, problem);
    }

    private int column(String name) {
        return columns.computeIfAbsent(name, added -> {
            if (names.size() == SourceRow.MAX_COLUMNS) {
                throw SourceRow.tooWide(line);
            }
            names.add(added);
            return names.size() - 1;
        });
    }

    private static SourceRow.Kind kind(JsonToken token) {
        return token.isStructStart()
                ? SourceRow.Kind.NESTED
                : token == JsonToken.VALUE_STRING ? SourceRow.Kind.STRING : SourceRow.Kind.LITERAL;
    }

    private static String value(JsonParser parser, long line) {
        JsonToken token = parser.currentToken();
        return token.isStructStart() ? nested(parser, line) : token == JsonToken.VALUE_NULL ? null : parser.getString();
    }

    /** Copies numbers as text, because a double would lose digits. */
    private static String nested(JsonParser parser, long line) {
        StringWriter copy = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), copy)) {
            for (int depth = 0; ; parser.nextToken()) {
                JsonToken token = parser.currentToken();
                if (token.isNumeric()) {
                    out.writeNumber(parser.getString());
                } else {
                    out.copyCurrentEvent(parser);
                }
                if (copy.getBuffer().length() > SourceRow.MAX_LENGTH_CHARS) {
                    throw SourceRow.tooLong(line);
                }
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                if (depth == 0) {
                    break;
                }
            }
        }
        return copy.toString();
    }

    /** Unlike {@link java.io.BufferedReader#readLine}, this has a limit. */
    private String readLine() throws IOException {
        StringBuilder result = new StringBuilder();
        line++;
        while (true) {
            if (position == limit) {
                position = 0;
                limit = Math.max(0, text.read(buffer));
                if (limit == 0) {
                    return result.isEmpty() ? null : result.toString();
                }
            }
            position += followsCarriageReturn && buffer[position] == '\n' ? 1 : 0;
            followsCarriageReturn = false;
            int start = position;
            while (position < limit && buffer[position] != '\n' && buffer[position] != '\r') {
                position++;
            }
            result.append(buffer, start, position - start);
            if (result.length() > SourceRow.MAX_LENGTH_CHARS) {
                throw SourceRow.tooLong(line);
            }
            if (position < limit) {
                followsCarriageReturn = buffer[position++] == '\r';
                return result.toString();
            }
        }
    }

    /** Returns the elements of a JSON array as the values of a row, or null if the text is no array. */
    public static SourceRow elements(String text) {
        List<String> values = new ArrayList<>();
        List<SourceRow.Kind> kinds = new ArrayList<>();
        try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), text)) {
            if (parser.nextToken() != JsonToken.START_ARRAY) {
                return null;
            }
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                kinds.add(kind(parser.currentToken()));
                values.add(value(parser, 0));
            }
            return parser.nextToken() != null
                    ? null
                    : new SourceRow(0, values.toArray(String[]::new), kinds.toArray(SourceRow.Kind[]::new), null);
        } catch (JacksonException e) {
            return null;
        }
    }

    @Override
    public List<String> names() {
        return names;
    }

    @Override
    public List<String> notes() {
        return List.of();
    }

    @Override
    public void close() throws IOException {
        text.close();
    }
}
