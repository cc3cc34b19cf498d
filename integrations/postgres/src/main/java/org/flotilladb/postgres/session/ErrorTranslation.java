package org.flotilladb.postgres.session;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.ErrorCode;
import org.h2.jdbc.JdbcException;

/** Gives the errors of JDBC those SQLStates of PostgreSQL that clients act on. */
public final class ErrorTranslation {
    private static final Map<String, String> STATES = states(
            "42601: 42000 42001 21S02",
            "42P01: 42S02 42S03 42S04 90036 90037",
            "42P07: 42S01 42S11 90035 90038",
            "42703: 42S22",
            "42701: 42S21",
            "42702: 90059",
            "42704: 42S12 90032 90057 90070 90120",
            "42710: 90033 90045 90069",
            "42803: 90016 90054",
            "42804: 90110",
            "42883: 90022 90077 07001",
            "42P06: 90078",
            "42501: 90040 90096",
            "3F000: 90079",
            "3B001: 90063",
            "2BP01: 90107",
            "21000: 90053",
            "22P02: 22018 22030",
            "22003: 22004",
            "22023: 90008",
            "23503: 23506",
            "23514: 23513",
            "23502: 23507",
            "55P03: HYT00",
            "53200: 90108",
            "57014: 90051",
            "0A000: HYC00");

    private ErrorTranslation() {}

    private static Map<String, String> states(String... lines) {
        Map<String, String> states = new HashMap<>();
        for (String line : lines) {
            Stream.of(line.substring("00000: ".length()).split(" "))
                    .forEach(ofH2 -> states.put(ofH2, line.substring(0, 5)));
        }
        return states;
    }

    public static PgException of(SQLException e) {
        if (e instanceof PgException own) {
            return own;
        }
        String state = e.getSQLState() == null || e.getSQLState().length() != 5 ? "XX000" : e.getSQLState();
        boolean isUnknownType = e.getErrorCode() == ErrorCode.UNKNOWN_DATA_TYPE_1;
        String message = String.valueOf(e instanceof JdbcException h2 ? h2.getOriginalMessage() : e.getMessage());
        return new PgException(isUnknownType ? "42704" : STATES.getOrDefault(state, state), message);
    }
}
