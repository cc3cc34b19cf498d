package org.flotilladb.tools.bench;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Properties;

/**
 * Measures how long a new JVM needs until its first database has answered a query, and how long each further database
 * in this JVM needs. Each measurement uses a new process with the class path of this process.
 */
public final class StartupBenchmark {

    private static final int FURTHER = 10;
    private static final String READY = "first answer";

    private StartupBenchmark() {}

    /**
     * @param urlPrefix the URL without the name of the database, for example {@code jdbc:flotilla:mem:}
     * @param login further arguments of {@link #main}
     * @param classpath the class path of another driver, or null
     */
    public static void measure(
            String urlPrefix, int runs, boolean json, List<String> login, String classpath, PrintStream out)
            throws IOException, InterruptedException {
        List<String> arguments = new ArrayList<>(List.of(urlPrefix));
        arguments.addAll(login);
        double[] firstMs = new double[runs];
        List<Double> furtherMs = new ArrayList<>();
        for (int run = 0; run < runs; run++) {
            firstMs[run] = oneJvm(arguments, classpath, furtherMs);
        }
        Arrays.sort(firstMs);
        double[] further =
                furtherMs.stream().mapToDouble(Double::doubleValue).sorted().toArray();
        String format = json
                ? "{\"url\":%s,\"runs\":%d,\"firstMs\":{\"median\":%.0f,\"max\":%.0f},"
                        + "\"furtherMs\":{\"median\":%.1f,\"max\":%.1f}}%n"
                : "%s, %d fresh JVMs%n"
                        + "from the start of the JVM to the first answer:  median %.0f ms, at most %.0f ms%n"
                        + "a further database in it, to its first answer:  median %.1f ms, at most %.1f ms%n";
        out.print(String.format(
                Locale.ROOT,
                format,
                json ? BenchmarkRunner.quote(urlPrefix) : urlPrefix,
                runs,
                firstMs[runs / 2],
                firstMs[runs - 1],
                further[further.length / 2],
                further[further.length - 1]));
    }

    private static double oneJvm(List<String> arguments, String classpath, List<Double> furtherMs)
            throws IOException, InterruptedException {
        String own = System.getProperty("java.class.path");
        List<String> command = new ArrayList<>(List.of(
                System.getProperty("java.home") + File.separator + "bin" + File.separator + "java",
                "-cp",
                classpath == null ? own : own + File.pathSeparator + classpath,
                StartupBenchmark.class.getName()));
        command.addAll(arguments);
        long startNs = System.nanoTime();
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        double firstMs = -1;
        try (BufferedReader in =
                new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (line.equals(READY)) {
                    firstMs = (System.nanoTime() - startNs) / 1e6;
                } else if (line.matches("[\\d.E-]+")) {
                    // Other lines come from the logging library of the driver.
                    furtherMs.add(Double.valueOf(line));
                }
            }
        } finally {
            process.destroy();
        }
        int code = process.waitFor();
        if (code != 0 || firstMs < 0) {
            throw new BenchmarkException("the measured JVM ended with exit code " + code + " and no result", null);
        }
        return firstMs;
    }

    /**
     * The entry point of the measured JVM. Like an application, it uses only {@link DriverManager} and loads no classes
     * of the command line. The arguments are the prefix of the URL and optionally the user. The password is in {@code
     * FLOTILLA_PASSWORD}.
     */
    public static void main(String[] arguments) throws SQLException {
        Properties login = new Properties();
        if (arguments.length > 1) {
            login.setProperty("user", arguments[1]);
        }
        String password = System.getenv("FLOTILLA_PASSWORD");
        if (password != null) {
            login.setProperty("password", password);
        }
        try (Connection first = DriverManager.getConnection(arguments[0] + "startup0", login)) {
            firstQuery(first);
            System.out.println(READY);
            for (int i = 1; i <= FURTHER; i++) {
                long startNs = System.nanoTime();
                try (Connection further = DriverManager.getConnection(arguments[0] + "startup" + i, login)) {
                    firstQuery(further);
                    System.out.println((System.nanoTime() - startNs) / 1e6);
                }
            }
        }
    }

    private static void firstQuery(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT COUNT(*) FROM INFORMATION_SCHEMA.SCHEMATA")) {
            if (!rows.next() || rows.getInt(1) < 1) {
                throw new SQLException("the first query returned no row");
            }
        }
    }
}
