package org.flotilladb.server.cli.common;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.text.Normalizer;
import java.util.Locale;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlToken;

/** Turns the texts of users into names of one database. Names reach SQL only in quotes. Used by the thread of the connection. */
public final class SqlNames {
    private static final Pattern WORD_GAPS = Pattern.compile("[\\s\\p{Z}\\p{Cc}-]+");

    private final Connection connection;
    private final boolean foldsToUpper;
    private final boolean foldsToLower;

    public SqlNames(Connection connection) throws SQLException {
        DatabaseMetaData database = connection.getMetaData();
        this.connection = connection;
        this.foldsToUpper = database.storesUpperCaseIdentifiers();
        this.foldsToLower = database.storesLowerCaseIdentifiers();
    }

    public static String quoted(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /** Returns a stored name as a person writes it in SQL: in quotes only if it needs them, like the keyword YEAR. */
    public String written(String name) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            return statement.isSimpleIdentifier(name) ? name : quoted(name);
        }
    }

    /** Returns the name as the database stores it if a statement has it without quotes. */
    public String folded(String name) {
        return foldsToUpper ? name.toUpperCase(Locale.ROOT) : foldsToLower ? name.toLowerCase(Locale.ROOT) : name;
    }

    /** Returns a name of a statement as the database stores it. */
    public String of(SqlToken name) {
        return name.text().endsWith("`") || name.kind() == SqlToken.Kind.WORD
                ? folded(name.unquoted())
                : name.unquoted();
    }

    /** Returns the name of a new column or table: {@code First name} becomes FIRST_NAME, which needs no quotes. */
    public String created(String text) {
        return folded(WORD_GAPS.matcher(composed(text)).replaceAll("_"));
    }

    /** Returns the same text for names that differ only in letter case, blanks, hyphens and underscores. */
    public static String matchKey(String name) {
        return WORD_GAPS.matcher(composed(name)).replaceAll("").replace("_", "").toUpperCase(Locale.ROOT);
    }

    private static String composed(String text) {
        return Normalizer.normalize(text, Normalizer.Form.NFC);
    }
}
