package org.flotilladb.server.cli.transfer.load;

import java.io.IOException;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.factory.SkippedDefinitions;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.transfer.format.SourceFile;

/** Recognizes the file of an H2 database, and opens it read-only. Stateless. */
public final class H2File {
    static final String IN_USE = "another program has opened this database; stop it first";

    private static final String SUFFIX = ".mv.db";
    private static final String ENCRYPTED = "H2encrypt\n";
    private static final String PAGE_STORE = "-- H2 0.5/";
    private static final Pattern FORMAT = Pattern.compile("^H:2,.*?\\bformat:(\\d+)");
    private static final int READABLE_FORMAT = 3;

    private static final int WRONG_USER_OR_PASSWORD = 28000;
    private static final int DATABASE_IN_USE = 90020;

    private H2File() {}

    public static boolean matches(SourceFile file) throws IOException {
        String head = file.head();
        return head.startsWith("H:2,")
                || head.startsWith(ENCRYPTED)
                || head.startsWith(PAGE_STORE)
                || file.name().endsWith(SUFFIX);
    }

    static boolean isPageStore(SourceFile file) throws IOException {
        return file.head().startsWith(PAGE_STORE) || file.name().endsWith(".h2.db");
    }

    static Connection open(SourceFile file, ImportOptions options) throws IOException {
        checkFormat(file.head(), options);
        String path = file.path().toString();
        // A semicolon would begin a setting in the URL.
        if (file.isCompressed() || !path.endsWith(SUFFIX) || path.contains(";")) {
            throw new CliException("H2 opens only an uncompressed file whose path ends with " + SUFFIX
                    + " and has no semicolon; copy the database to such a file");
        }
        String url = "jdbc:h2:file:" + path.substring(0, path.length() - SUFFIX.length())
                + ";ACCESS_MODE_DATA=r;IFEXISTS=TRUE;TRACE_LEVEL_FILE=0;LAZY_QUERY_EXECUTION=TRUE"
                + (options.h2Settings == null ? "" : ";" + options.h2Settings);
        try {
            return openWhole(url, options);
        } catch (SQLException e) {
            throw cannotOpen(
                    e,
                    "if its URL had settings, add them with --h2-settings; if it is older than H2 2.2, add --h2-jar");
        }
    }

    static CliException cannotOpen(SQLException e, String advice) {
        return new CliException(
                switch (e.getErrorCode()) {
                    case WRONG_USER_OR_PASSWORD -> "H2 rejects the login; add --h2-user and --h2-password";
                    case DATABASE_IN_USE -> IN_USE;
                    default -> "H2 cannot open the file: " + ErrorFormatter.of(e) + "; " + advice;
                },
                e);
    }

    private static Connection openWhole(String url, ImportOptions options) throws SQLException {
        Connection connection = logIn(DriverManager.getDriver(url), url, options);
        List<String> skipped = SkippedDefinitions.of(connection);
        if (skipped.isEmpty()) {
            return connection;
        }
        connection.close();
        // H2 needs this setting to read a file that was created with it, but does not store it there.
        if (!url.toUpperCase(Locale.ROOT).contains("DATABASE_TO_LOWER")
                && skipped.stream().anyMatch(sql -> sql.contains("\"public\"."))) {
            return openWhole(url + ";DATABASE_TO_LOWER=TRUE", options);
        }
        throw new CliException("H2 cannot load " + H2Definitions.head(skipped.get(0))
                + " from the file; add the settings of the application's URL with --h2-settings, such as MODE=MySQL");
    }

    static Connection logIn(Driver driver, String url, ImportOptions options) throws SQLException {
        try {
            return driver.connect(url, login(options.h2User == null ? "sa" : options.h2User, options));
        } catch (SQLException e) {
            if (options.h2User != null || e.getErrorCode() != WRONG_USER_OR_PASSWORD) {
                throw e;
            }
            // A database that was created without a user has one with an empty name.
            return driver.connect(url, login("", options));
        }
    }

    private static Properties login(String user, ImportOptions options) {
        Properties login = new Properties();
        login.setProperty("user", user);
        login.setProperty("password", options.h2Password);
        return login;
    }

    private static void checkFormat(String head, ImportOptions options) {
        if (head.startsWith(ENCRYPTED)) {
            if (options.h2Settings == null) {
                throw new CliException("this H2 database is encrypted; add --h2-settings CIPHER=AES and --h2-password,"
                        + " whose value is the password of the file, a space, and the password of the user");
            }
            return;
        }
        Matcher stated = FORMAT.matcher(head);
        int format = head.startsWith(PAGE_STORE) ? 1 : stated.find() ? Integer.parseInt(stated.group(1)) : 0;
        if (format == 0) {
            throw new CliException(
                    "the file does not begin like a database of H2; it is damaged, or has another format");
        }
        if (format > READABLE_FORMAT) {
            throw new CliException(
                    "a newer H2 than 2.6 has written this file; add --h2-jar with the jar of that version");
        }
        if (format < READABLE_FORMAT) {
            String version = format == 1 ? "1.4.200" : "2.1.214";
            throw new CliException((format == 1 ? "H2 1.4 or older" : "H2 2.0 or 2.1")
                    + " has written this file, and only its jar can read it. Take the jar from the application, or fetch it:"
                    + " mvn dependency:copy -Dartifact=com.h2database:h2:" + version + " -DoutputDirectory=lib"
                    + " and add --h2-jar lib/h2-" + version + ".jar");
        }
    }
}
