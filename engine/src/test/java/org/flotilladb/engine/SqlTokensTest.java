package org.flotilladb.engine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlTokens.Token;
import org.h2.engine.CastDataProvider;
import org.h2.engine.Mode;
import org.h2.jdbc.JdbcConnection;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the tokens with those of H2's tokenizer, for random texts. */
class SqlTokensTest {
    private static final int TEXTS = Integer.getInteger("flotilla.texts", 5000);
    private static final int MAX_PARTS = 14;
    private static final int OPEN_PARENTHESIS = 105;
    /** The form of the names of H2's functions. */
    private static final Pattern FUNCTION = Pattern.compile("[A-Z][A-Z0-9_]*");

    private static final String[] PARTS = {
        "'", "'", "\"", "\"", "`", "$$", "$", "--", "//", "/*", "*/", "/", "*", "-", "\n", "\r", " ", " ", "\u00a0",
                "(", "(", ")",
        "{", "}", "[", "]", "fn", "oj", "d", "ts", "params", "?", "=", "@", ";", ".", "1", "0x", "_", "U&", "u&\"",
                "N'", "X", "E",
        "\\0046", "!0046", " UESCAPE '!'", " uescape '\\'", "F", "G", "FILE", "\u0131", "\u00e4", "#", "\\", "&", "|",
                ",", "1E0", "L", "+", "\ud801\udc00"
    };

    /** The private parts of H2's tokenizer. */
    private static final class H2Tokenizer {
        private final Object tokenizer;
        private final Method tokenize;
        private final Method name;
        private final Method type;

        H2Tokenizer(JdbcConnection connection) throws ReflectiveOperationException {
            Class<?> tokenizerType = Class.forName("org.h2.command.Tokenizer");
            Class<?> tokenType = Class.forName("org.h2.command.Token");
            Constructor<?> constructor = tokenizerType.getDeclaredConstructor(
                    CastDataProvider.class, boolean.class, boolean.class, BitSet.class);
            constructor.setAccessible(true);
            tokenizer = constructor.newInstance(connection.getSession(), true, false, null);
            tokenize = tokenizerType.getDeclaredMethod("tokenize", String.class, boolean.class, BitSet.class);
            tokenize.setAccessible(true);
            name = tokenType.getDeclaredMethod("asIdentifier");
            name.setAccessible(true);
            type = tokenType.getDeclaredMethod("tokenType");
            type.setAccessible(true);
        }

        /** Returns the names before parentheses, or null if the text is invalid. */
        Set<String> calls(String sql) throws ReflectiveOperationException {
            List<?> tokens;
            try {
                tokens = (List<?>) tokenize.invoke(tokenizer, sql, false, new BitSet());
            } catch (InvocationTargetException e) {
                return null;
            }
            TreeSet<String> calls = new TreeSet<>();
            for (int i = 1; i < tokens.size(); i++) {
                String before = (String) name.invoke(tokens.get(i - 1));
                String upper = before == null ? "" : before.toUpperCase(Locale.ENGLISH);
                if (type.invoke(tokens.get(i)).equals(OPEN_PARENTHESIS)
                        && FUNCTION.matcher(upper).matches()) {
                    calls.add(upper);
                }
            }
            return calls;
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"REGULAR", "MSSQLServer", "MySQL"})
    void tokensContainEachCallThatH2Finds(String mode) throws Exception {
        Random random = new Random(Long.getLong("flotilla.seed", 7));
        int valid = 0;
        try (JdbcConnection connection = (JdbcConnection) DriverManager.getConnection("jdbc:h2:mem:;MODE=" + mode)) {
            H2Tokenizer h2 = new H2Tokenizer(connection);
            for (int i = 0; i < TEXTS; i++) {
                StringBuilder text = new StringBuilder();
                for (int part = random.nextInt(MAX_PARTS); part >= 0; part--) {
                    text.append(PARTS[random.nextInt(PARTS.length)]);
                }
                String sql = text.toString();
                Set<String> expected = expected(connection, h2, sql);
                if (expected != null && !expected.isEmpty()) {
                    valid++;
                    expected.removeAll(calls(SqlTokens.of(sql, Mode.getInstance(mode))));
                    assertEquals(new TreeSet<>(), expected, sql);
                }
            }
        }
        assertTrue(valid > TEXTS / 1000, "valid texts with calls: " + valid);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "SELECT TOP 1E0FILE_READ('x')",
                "SELECT TOP 1.e+0FILE_READ('x')",
                "SELECT TOP {fn1E0FILE_READ('x') }",
                "SELECT { fnFILE_READ('x') }",
                "SELECT {\nfnFILE_READ('x') }",
                "SELECT TOP 1LFILE_READ('x')",
                "SELECT TOP 1_0FILE_READ('x')",
                "SELECT TOP ?1LINK_SCHEMA('x')",
                "SELECT TOP 1E0$$'$$, FILE_READ('x') --'",
                "SELECT 1 AS \ud801\udc00$$, FILE_READ('x') --$$"
            })
    void numbersAndNamesEndWhereH2EndsThem(String sql) throws Exception {
        try (JdbcConnection connection = (JdbcConnection) DriverManager.getConnection("jdbc:h2:mem:")) {
            assertEquals(
                    expected(connection, new H2Tokenizer(connection), sql),
                    calls(SqlTokens.of(sql, Mode.getRegular())));
        }
    }

    private static Set<String> expected(JdbcConnection connection, H2Tokenizer h2, String sql)
            throws ReflectiveOperationException {
        try {
            return h2.calls(connection.nativeSQL(sql));
        } catch (SQLException e) {
            return null;
        }
    }

    private static Set<String> calls(List<Token> tokens) {
        TreeSet<String> calls = new TreeSet<>();
        for (int i = 1; i < tokens.size(); i++) {
            if (tokens.get(i).is("(") && tokens.get(i - 1).isName()) {
                calls.add(tokens.get(i - 1).text());
            }
        }
        return calls;
    }
}
