package org.flotilladb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.DayOfWeek;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChangeValueTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            1E+1                        | java.lang.Long          | 10
            12.00                       | int                     | 12
            1E+20                       | java.math.BigInteger    | 100000000000000000000
            12.00                       | java.math.BigDecimal    | 12.00
            true                        | java.lang.Integer       | 1
            1                           | java.lang.Boolean       | true
            "7"                         | java.lang.Long          | 7
            "2027-01-31T09:55:00"       | java.time.LocalDate     | 2027-01-31
            "2027-01-31T09:55:00"       | java.sql.Time           | 09:55:00
            "2027-01-31"                | java.time.LocalDateTime | 2027-01-31T00:00
            "2027-01-31T09:55:00+01"    | java.time.Instant       | 2027-01-31T08:55:00Z
            "2027-01-31T09:55:00+01"    | java.time.LocalTime     | 08:55
            "2027-01-31T09:55:00"       | java.sql.Timestamp      | 2027-01-31 09:55:00.0
            [1, ["a]", null], {"b": 2}] | java.lang.Object        | [1, [a], null], {"b": 2}]
            """)
    void valueIsConvertedFromTheFormOfEachColumnType(String json, Class<?> type, String expected) {
        assertEquals(expected, new ChangeValue(json).as(type).toString());
    }

    @ParameterizedTest
    @CsvSource({"1.5, long", "300, byte", "'\"x\"', java.time.DayOfWeek", "1, int[]"})
    void valueThatDoesNotFitIsRefused(String json, Class<?> type) {
        assertThrows(RuntimeException.class, () -> new ChangeValue(json).as(type));
    }

    @Test
    void enumIgnoresTheCase() {
        assertEquals(DayOfWeek.MONDAY, new ChangeValue("\"monday\"").as(DayOfWeek.class));
    }

    @Test
    void onlyTheMarkOfALargeObjectCountsAsOmitted() {
        List<String> values = List.of(
                "{\"omittedBytes\":1100000}",
                "[\"a\",{\"omittedBytes\":1100000}]",
                "{\"omittedBytes\":3}",
                "[\"{\\\"omittedBytes\\\":1100000}\"]");
        assertEquals(
                List.of(true, true, false, false),
                values.stream().map(json -> new ChangeValue(json).isOmitted()).toList());
    }
}
