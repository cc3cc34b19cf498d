package org.flotilladb.tools.history.file;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.flotilladb.tools.history.HistoryFormatException;

/** Reads and quotes the JSON of histories. Stateless. */
final class JsonText {
    private static final JsonFactory JSON = JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxNestingDepth(16).build())
            .build();

    private JsonText() {}

    /** Parses one object. Its values are Long, String, List, Map or null. */
    static Map<String, Object> object(String line) throws IOException {
        try (JsonParser parser = JSON.createParser(line)) {
            Map<String, Object> members = parser.nextToken() == JsonToken.START_OBJECT ? members(parser) : null;
            if (members == null || parser.nextToken() != null) {
                throw new HistoryFormatException("a line is not a JSON object");
            }
            return members;
        } catch (JsonProcessingException e) {
            throw new HistoryFormatException("it is no valid JSON"
                    + (e.getLocation() == null
                            ? ""
                            : " near character " + e.getLocation().getColumnNr()));
        }
    }

    static String quoted(String value) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(value)) + '"';
    }

    private static Map<String, Object> members(JsonParser parser) throws IOException {
        Map<String, Object> members = new LinkedHashMap<>();
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
            parser.nextToken();
            members.put(name, value(parser));
        }
        return members;
    }

    private static Object value(JsonParser parser) throws IOException {
        return switch (parser.currentToken()) {
            case START_OBJECT -> members(parser);
            case START_ARRAY -> elements(parser);
            case VALUE_STRING -> parser.getText();
            case VALUE_NUMBER_INT -> parser.getLongValue();
            case VALUE_NULL -> null;
            default -> throw new HistoryFormatException(parser.getText() + " is not a whole number");
        };
    }

    private static List<Object> elements(JsonParser parser) throws IOException {
        List<Object> elements = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            elements.add(value(parser));
        }
        return elements;
    }
}
