package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;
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
    private static final int MAX_DEPTH = 100_000;

    /** Numbers stay text here, so their length costs no time. Strings are streamed. */
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxStringLength(Integer.MAX_VALUE)
                    .maxNumberLength(SourceRow.MAX_HEAP_CHARS)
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
    private final RowBuffer buffer;
    private final LineReader lines;
    private long line;

    JsonRows(Reader text, boolean hasObjectPerLine, boolean keepsLongValues) {
        this.text = text;
        this.whole = hasObjectPerLine ? null : JSON.createParser(ObjectReadContext.empty(), text);
        this.lines = new LineReader(text);
        this.buffer = new RowBuffer(keepsLongValues);
    }

    @Override
    public SourceRow next() throws IOException {
        if (whole != null) {
            return nextOfWhole();
        }
        while (lines.nextLine()) {
            line++;
            String problem = "the line is not one JSON object";
            try (JsonParser parser = JSON.createParser(ObjectReadContext.empty(), lines)) {
                JsonToken first = parser.nextToken();
                if (first == null) {
                    continue;
                }
                SourceRow row = first == JsonToken.START_OBJECT ? object(parser) : null;
                if (row != null && parser.nextToken() == null) {
                    return row;
                }
            } catch (JacksonIOException e) {
                throw e.getCause();
            } catch (JacksonException e) {
                problem = invalid(e);
            }
            String source = lines.finishLine();
            if (!source.isBlank()) {
                return new SourceRow(line, new String[] {source}, null, problem);
            }
        }
        return null;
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

    private SourceRow object(JsonParser parser) throws IOException {
        String[] values = new String[names.size()];
        SourceRow.Kind[] kinds = new SourceRow.Kind[values.length];
        String problem = null;
        buffer.beginRow(line);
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
            values[column] = copyValue(parser, buffer) ? buffer.endValue(column) : null;
        }
        return new SourceRow(line, values, kinds, problem, buffer.longValues());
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

    /** Returns false for null. */
    private static boolean copyValue(JsonParser parser, Writer copy) {
        if (parser.currentToken().isStructStart()) {
            copyNested(parser, copy);
        } else if (parser.currentToken() == JsonToken.VALUE_NULL) {
            return false;
        } else {
            parser.readString(copy);
        }
        return true;
    }

    /** Copies numbers as text, because a double would lose digits. */
    private static void copyNested(JsonParser parser, Writer copy) {
        try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), copy)) {
            for (int depth = 0; ; parser.nextToken()) {
                JsonToken token = parser.currentToken();
                if (token.isNumeric()) {
                    out.writeNumber(parser.getString());
                } else if (token == JsonToken.VALUE_STRING) {
                    try (JsonStringWriter string = new JsonStringWriter(out)) {
                        parser.readString(string);
                    }
                } else {
                    out.copyCurrentEvent(parser);
                }
                depth += token.isStructStart() ? 1 : token.isStructEnd() ? -1 : 0;
                if (depth == 0) {
                    break;
                }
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
                StringWriter copy = new StringWriter();
                values.add(copyValue(parser, copy) ? copy.toString() : null);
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
