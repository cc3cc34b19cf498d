package org.flotilladb.engine.factory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.InputStream;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.flotilladb.engine.factory.WireValues.PageReader;
import org.flotilladb.engine.factory.WireValues.PageWriter;
import org.flotilladb.engine.factory.WireValues.WireColumn;
import org.h2.engine.Session;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.value.Value;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class WireValuesTest {

    private static final String EVERY_TYPE = """
            SELECT NULL, TRUE, CAST(-1 AS TINYINT), CAST(2 AS SMALLINT), 3, 9223372036854775807, 1.50, CAST(0.1 AS REAL),
            CAST('NaN' AS DOUBLE), CAST('-Infinity' AS DECFLOAT), CAST(1E400 AS DECFLOAT), 'é' || U&'\\+01F600', CAST('a' AS CHAR(3)),
            CAST('Ab' AS VARCHAR_IGNORECASE), CAST('text' AS CLOB), X'00ff', CAST(X'01' AS BINARY(2)), CAST(X'02' AS BLOB),
            DATE '-0001-02-03', TIME '23:59:59.999999999', TIME WITH TIME ZONE '01:02:03+05:30', TIMESTAMP '2000-02-29 01:02:03.4',
            TIMESTAMP WITH TIME ZONE '2000-02-29 01:02:03-08', INTERVAL '-1-2' YEAR TO MONTH, INTERVAL '1 02:03:04.5' DAY TO SECOND,
            CAST('b' AS ENUM('a', 'b')), JSON '{"a":[1]}', GEOMETRY 'POINT (1 2)', UUID '12345678-1234-1234-1234-123456789012',
            CAST(X'aced' AS JAVA_OBJECT), ARRAY[ARRAY[1, NULL], ARRAY[]], ROW(1, ROW('a', NULL))""";

    private Connection connection;
    private Session session;
    private Value[] row;
    private List<WireColumn> columns;

    @BeforeEach
    void readRow() throws SQLException {
        connection = DriverManager.getConnection("jdbc:h2:mem:");
        session = connection.unwrap(JdbcConnection.class).getSession();
        ResultSet result = connection.createStatement().executeQuery(EVERY_TYPE);
        assertTrue(result.next());
        row = ((JdbcResultSet) result).getResult().currentRow();
        columns = WireColumn.of(((JdbcResultSet) result).getResult());
    }

    @AfterEach
    void close() throws SQLException {
        connection.close();
    }

    @Test
    void everyTypeKeepsItsValueAndItsColumn() {
        PageReader reader = reader(page());
        Value[] read = reader.next();
        assertFalse(reader.hasNext());
        for (int i = 0; i < row.length; i++) {
            assertEquals(row[i].getValueType(), read[i].getValueType());
            assertEquals(row[i].getTraceSQL(), read[i].getTraceSQL());
        }
        assertEquals(
                columns.toString(),
                WireValues.columns(WireValues.encode(columns)).toString());
    }

    /** An Error would be a lack of heap or stack. */
    @Test
    void damagedBytesCauseNoError() {
        Random random = new Random(Long.getLong("flotilla.seed", 20261229L));
        int rejected = 0;
        for (int i = 0; i < 5000; i++) {
            byte[] bytes = page();
            for (int changes = random.nextInt(1, 4); changes > 0; changes--) {
                int at = random.nextInt(bytes.length);
                Arrays.fill(bytes, at, Math.min(bytes.length, at + random.nextInt(1, 6)), (byte) random.nextInt());
            }
            try {
                reader(bytes).next();
            } catch (RuntimeException e) {
                rejected++;
            }
        }
        assertTrue(rejected > 1000, "only " + rejected + " pages were rejected");
    }

    private byte[] page() {
        return new PageWriter(1000, lob -> 0).add(row, row.length).take();
    }

    private PageReader reader(byte[] page) {
        return new PageReader(page, session, number -> InputStream.nullInputStream(), true);
    }
}
