package org.flotilladb.engine.internal.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MomentsTest {
    @ParameterizedTest
    @CsvSource({
        "2027-01-31, 2027-01-30T23:00:00Z",
        "2027-01-31 02:00, 2027-01-31T01:00:00Z",
        "2027-01-31T02:00:00Z, 2027-01-31T02:00:00Z",
        "10min, 2027-02-01T11:50:00Z"
    })
    void dateTimeOrAgeNamesItsInstant(String moment, Instant meant) throws SQLException {
        long nowMs = Instant.parse("2027-02-01T12:00:00Z").toEpochMilli();

        assertEquals(meant.toEpochMilli(), Moments.timeMs(moment, ZoneId.of("Europe/Berlin"), nowMs));
    }
}
