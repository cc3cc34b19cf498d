package org.flotilladb.server.cli.transfer.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.flotilladb.server.cli.common.CliException;

/**
 * Reads JSON objects as rows: one in each line, or an array or a sequence of objects with any line breaks. Only the
 * first form can continue after a syntax error. Used by one thread at a time.
 */
public final class JsonRows implements RowSource {
    /** Numbers stay text here, so their length costs no time. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(SourceRow.MAX_LENGTH_CHARS)
                    .maxNumberLength(SourceRow.MAX_LENGTH_CHARS)
                    .build())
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

    JsonRows(Reader text, boolean hasObjectPerLine) throws IOException {
        this.text = text;
        this.whole = hasObjectPerLine ? null : JSON.createParser(text);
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
        try (JsonParser parser = JSON.createParser(source)) {
            SourceRow row = parser.nextToken() == JsonToken.START_OBJECT ? object(parser) : null;
            if (row != null && parser.nextToken() == null) {
                return row;
            }
            problem = "the line is not one JSON object";
        } catch (JsonProcessingException e) {
            problem = invalid(e);
        }
        return new SourceRow(line, new String[] {source}, null, problem);
    }

    private SourceRow nextOfWhole() throws IOException {
        try {
            JsonToken token = whole.nextToken();
            while (token == JsonToken.END_ARRAY
                    || (token == JsonToken.START_ARRAY
                            && whole.getParsingContext().getParent().inRoot())) {
                token = whole.nextToken();
            }
            line = whole.currentTokenLocation().getLineNr();
            if (token != null && token != JsonToken.START_OBJECT) {
                throw new CliException("line " + line + " has a value that is not a JSON object; each row must be one");
            }
            return token == null ? null : object(whole);
        } catch (JsonProcessingException e) {
            throw new CliException("line " + whole.currentLocation().getLineNr() + ": " + invalid(e), e);
        }
    }

    private static String invalid(JsonProcessingException e) {
        String cause =
                e.getOriginalMessage().replaceFirst("(?s)\\s*(\\(start marker|\\(not recognized|: was exp).*", "");
        return "invalid JSON"
                + (e.getLocation() == null
                        ? ""
                        : " at character " + e.getLocation().getColumnNr()) + ": " + SourceRow.printable(cause);
    }

    private SourceRow object(JsonParser parser) throws IOException {
        String[] values = new String[names.size()];
        SourceRow.Kind[] kinds = new SourceRow.Kind[values.length];
        String problem = null;
        int lengthChars = 0;
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            int column = column(name);
            if (column >= values.length) {
                values = Arrays.copyOf(values, column + 1);
                kinds = Arrays.copyOf(kinds, column + 1);
            }
            if (kinds[column] != null) {
                problem = "the key " + SourceRow.shown(name) + " occurs twice";
            }
            JsonToken token = parser.nextToken();
            if (token.isStructStart()) {
                kinds[column] = SourceRow.Kind.NESTED;
                values[column] = nested(parser);
            } else {
                kinds[column] = token == JsonToken.VALUE_STRING ? SourceRow.Kind.STRING : SourceRow.Kind.LITERAL;
                values[column] = token == JsonToken.VALUE_NULL ? null : parser.getText();
            }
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

    /** Copies numbers as text, because a double would lose digits. */
    private String nested(JsonParser parser) throws IOException {
        StringWriter copy = new StringWriter();
        try (JsonGenerator out = JSON.createGenerator(copy)) {
            for (int depth = 0; ; parser.nextToken()) {
                JsonToken token = parser.currentToken();
                if (token.isNumeric()) {
                    out.writeNumber(parser.getText());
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

    /**
     * Parses a JSON array.
     *
     * @param element converts the text of each element that is neither null nor an array
     * @return null if the text is not an array without objects
     */
    public static Object[] array(String text, Function<String, Object> element) {
        try (JsonParser parser = JSON.createParser(text)) {
            Object[] array = parser.nextToken() == JsonToken.START_ARRAY ? elements(parser, element) : null;
            return parser.nextToken() == null ? array : null;
        } catch (IOException e) {
            return null;
        }
    }

    private static Object[] elements(JsonParser parser, Function<String, Object> element) throws IOException {
        List<Object> elements = new ArrayList<>();
        for (JsonToken token = parser.nextToken(); token != JsonToken.END_ARRAY; token = parser.nextToken()) {
            elements.add(
                    switch (token) {
                        case START_OBJECT -> throw new IOException("an array of SQL has no objects");
                        case START_ARRAY -> elements(parser, element);
                        case VALUE_NULL -> null;
                        default -> element.apply(parser.getText());
                    });
        }
        return elements.toArray();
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
