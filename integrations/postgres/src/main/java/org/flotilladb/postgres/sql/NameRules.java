package org.flotilladb.postgres.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.flotilladb.engine.SqlToken;

/**
 * How a database reads names.
 *
 * @param hasBrackets whether brackets quote a name, as in the mode MSSQLServer
 */
public record NameRules(Folding folding, boolean hasBrackets) {
    /** What becomes of a name without quotes. */
    public enum Folding {
        UPPER,
        LOWER,
        NONE
    }

    public static NameRules of(Connection connection) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(
                "SELECT SETTING_VALUE AS Xy FROM INFORMATION_SCHEMA.SETTINGS WHERE SETTING_NAME = ?")) {
            query.setString(1, "MODE");
            try (ResultSet mode = query.executeQuery()) {
                Folding folding = switch (mode.getMetaData().getColumnLabel(1)) {
                    case "XY" -> Folding.UPPER;
                    case "xy" -> Folding.LOWER;
                    default -> Folding.NONE;
                };
                return new NameRules(folding, mode.next() && "MSSQLServer".equalsIgnoreCase(mode.getString(1)));
            }
        }
    }

    /** The name that the database reads in this token. */
    public String stored(SqlToken name) {
        if (name.kind() != SqlToken.Kind.WORD) {
            return name.unquoted();
        }
        return folding == Folding.UPPER ? name.upper() : folding == Folding.LOWER ? lower(name.text()) : name.text();
    }

    /** The name that PostgreSQL would read in this token. */
    public static String written(SqlToken name) {
        return name.kind() == SqlToken.Kind.WORD ? lower(name.text()) : name.unquoted();
    }

    /**
     * The name that a client sees for a stored one.
     *
     * @param siblings the stored names from which it must differ
     */
    public String shown(String stored, Collection<String> siblings) {
        boolean isFolded = folding != Folding.LOWER && stored.equals(stored.toUpperCase(Locale.ROOT));
        return isFolded && !siblings.contains(lower(stored)) ? lower(stored) : stored;
    }

    /**
     * The stored names that a client may mean, the likeliest first. It sees {@code ORDERS} as {@code orders}, unless the database folds to
     * lower case, and a name without quotes is one in lower case to it.
     */
    public List<String> candidates(SqlToken name) {
        String written = written(name);
        boolean isFolded = folding != Folding.LOWER && written.equals(lower(written));
        return Stream.of(stored(name), written, isFolded ? written.toUpperCase(Locale.ROOT) : written)
                .distinct()
                .toList();
    }

    public static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    public static String lower(String name) {
        return name.toLowerCase(Locale.ROOT);
    }
}
