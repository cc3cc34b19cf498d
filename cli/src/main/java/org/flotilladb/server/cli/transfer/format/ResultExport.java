package org.flotilladb.server.cli.transfer.format;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.StringWriter;
import java.io.Writer;
import java.sql.Array;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import org.flotilladb.server.cli.common.CliException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.StreamWriteFeature;
import tools.jackson.core.exc.JacksonIOException;
import tools.jackson.core.json.JsonFactory;

/** Writes the rows of one result while it reads them. Used by one thread. */
public final class ResultExport {
    private static final JsonFactory JSON = JsonFactory.builder()
            .disable(StreamWriteFeature.AUTO_CLOSE_TARGET, StreamWriteFeature.AUTO_CLOSE_CONTENT)
            .rootValueSeparator("")
            .build();

    private final ResultSet result;
    private final String[] names;
    private final ExportType[] types;
    private boolean refusesJsonNull;

    public ResultExport(ResultSet result) throws SQLException {
        this.result = result;
        ResultSetMetaData columns = result.getMetaData();
        this.names = new String[columns.getColumnCount()];
        this.types = new ExportType[names.length];
        for (int i = 0; i < names.length; i++) {
            names[i] = columns.getColumnLabel(i + 1);
            types[i] = ExportType.of(columns, i + 1);
        }
    }

    /** Returns the number of rows. */
    public long writeCsv(CsvOutput out) throws IOException, SQLException {
        for (String name : names) {
            out.text(name);
        }
        out.endRow();
        return writeCsvRows(out);
    }

    /** Like {@link #writeCsv}, without the header. */
    public long writeCsvRows(CsvOutput out) throws IOException, SQLException {
        long rows = 0;
        for (; result.next(); rows++) {
            for (int i = 0; i < types.length; i++) {
                writeField(out, types[i], i + 1);
            }
            out.endRow();
        }
        return rows;
    }

    private void writeField(CsvOutput out, ExportType type, int column) throws IOException, SQLException {
        switch (type) {
            case TEXT, JSON -> out.text(result.getString(column));
            case NUMBER, TEMPORAL -> out.value(result.getString(column));
            case BOOLEAN -> {
                boolean value = result.getBoolean(column);
                out.value(result.wasNull() ? null : String.valueOf(value));
            }
            case LONG_TEXT, BINARY -> {
                try (Reader text = stream(result, type, column)) {
                    if (text == null) {
                        out.value(null);
                    } else {
                        out.text(type == ExportType.BINARY ? "\\x" : "", text);
                    }
                }
            }
            case ARRAY, ROW -> out.value(json(column));
        }
    }

    /** Returns a value of the current row as JSON, or null for NULL. */
    public String json(int column) throws IOException, SQLException {
        StringWriter text = new StringWriter();
        try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
            writeValue(json, result, types[column - 1], column);
        } catch (JacksonIOException e) {
            throw e.getCause();
        }
        return result.wasNull() ? null : text.toString();
    }

    /** Returns the number of rows. */
    public long writeJsonLines(Writer out) throws IOException, SQLException {
        return writeObjects(out, false);
    }

    /** Writes an array with one row in each line, and returns the number of rows. */
    public long writeJsonArray(Writer out) throws IOException, SQLException {
        return writeObjects(out, true);
    }

    private long writeObjects(Writer out, boolean isArray) throws IOException, SQLException {
        Set<String> keys = new HashSet<>();
        for (String name : names) {
            if (!keys.add(name)) {
                throw new CliException("two columns have the name " + name + ", which JSON cannot keep apart; rename"
                        + " one with AS");
            }
        }
        long rows = 0;
        try (JsonGenerator json = JSON.createGenerator(ObjectWriteContext.empty(), out)) {
            for (; result.next(); rows++) {
                json.writeRaw(!isArray ? "" : rows == 0 ? "[\n" : ",\n");
                json.writeStartObject();
                for (int i = 0; i < types.length; i++) {
                    json.writeName(names[i]);
                    writeValue(json, result, types[i], i + 1);
                }
                json.writeEndObject();
                json.writeRaw(isArray ? "" : "\n");
            }
            json.writeRaw(!isArray ? "" : rows == 0 ? "[]\n" : "\n]\n");
        } catch (JacksonIOException e) {
            throw e.getCause();
        }
        return rows;
    }

    private void writeValue(JsonGenerator json, ResultSet row, ExportType type, int column)
            throws IOException, SQLException {
        if (type == ExportType.ARRAY) {
            writeArray(json, row.getArray(column));
            return;
        }
        if (type == ExportType.ROW) {
            writeRow(json, row.getObject(column, ResultSet.class));
            return;
        }
        if (type == ExportType.LONG_TEXT || type == ExportType.BINARY) {
            try (Reader text = stream(row, type, column)) {
                if (text == null) {
                    json.writeNull();
                } else {
                    try (Writer string = new JsonStringWriter(json)) {
                        text.transferTo(string);
                    }
                }
            }
            return;
        }
        String text = row.getString(column);
        if (text == null) {
            json.writeNull();
        } else if (type == ExportType.BOOLEAN) {
            json.writeBoolean(row.getBoolean(column));
        } else if (type == ExportType.JSON || (type == ExportType.NUMBER && isFinite(text))) {
            if (refusesJsonNull && text.equals("null")) {
                throw new CliException(
                        "a row has the JSON value null where the file cannot tell it from NULL. CSV keeps"
                                + " both apart outside of arrays and rows; use CSV, or add --accept-losses");
            }
            json.writeRawValue(text);
        } else {
            json.writeString(text);
        }
    }

    /** JSON has no numbers for NaN and Infinity. */
    private static boolean isFinite(String number) {
        return Character.isDigit(number.charAt(number.length() - 1));
    }

    private void writeArray(JsonGenerator json, Array array) throws IOException, SQLException {
        if (array == null) {
            json.writeNull();
            return;
        }
        json.writeStartArray();
        try (ResultSet elements = array.getResultSet()) {
            ExportType type = ExportType.of(elements.getMetaData(), 2);
            while (elements.next()) {
                writeValue(json, elements, type, 2);
            }
        }
        json.writeEndArray();
    }

    private void writeRow(JsonGenerator json, ResultSet fields) throws IOException, SQLException {
        if (fields == null) {
            json.writeNull();
            return;
        }
        json.writeStartArray();
        try (fields) {
            fields.next();
            for (int i = 1; i <= fields.getMetaData().getColumnCount(); i++) {
                writeValue(json, fields, ExportType.of(fields.getMetaData(), i), i);
            }
        }
        json.writeEndArray();
    }

    /** Lets the export fail instead of writing the JSON value {@code null} like NULL. */
    public void refuseJsonNull() {
        refusesJsonNull = true;
    }

    private static Reader stream(ResultSet row, ExportType type, int column) throws SQLException {
        if (type == ExportType.LONG_TEXT) {
            return row.getCharacterStream(column);
        }
        InputStream bytes = row.getBinaryStream(column);
        return bytes == null ? null : new HexReader(bytes);
    }
}
