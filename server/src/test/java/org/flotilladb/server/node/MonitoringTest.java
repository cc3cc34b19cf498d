package org.flotilladb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.driver.health.ClusterHealth;
import org.flotilladb.driver.health.HealthCheck;
import org.flotilladb.driver.metrics.FlotillaMetric;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricScope;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricSeries;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** What a process shows to the tools of an operator. */
@Timeout(120)
class MonitoringTest {
    @TempDir
    private Path folder;

    @Test
    void referencePageListsAllMetrics() throws Exception {
        String table = String.join("\n", table());
        assertTrue(
                Files.readString(Path.of(System.getProperty("flotilla.root"), "docs", "reference.md"))
                        .contains(table),
                table);
    }

    @ParameterizedTest
    @ValueSource(strings = {"monitoring.md", "troubleshooting.md"})
    void queriesOfPageRun(String name) throws Exception {
        String page = Files.readString(Path.of(System.getProperty("flotilla.root"), "docs", name));
        List<String> queries = Pattern.compile("(?ms)^SELECT .*?;")
                .matcher(page)
                .results()
                .map(MatchResult::group)
                .toList();
        assertTrue(queries.size() > 5);
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:" + name.replace(".md", ""));
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES 1");
            for (String query : queries) {
                assertTrue(sql.execute(query), query);
            }
        }
    }

    @Test
    void eachMetricHasValueInPrometheusJmxAndStatus() throws Exception {
        List<String> ports = ReservedPorts.addresses(2);
        String url =
                "jdbc:flotilla:node:" + folder.resolve("data") + ";LISTEN=" + ports.get(0) + ";HTTP=" + ports.get(1);
        MBeanServer jmx = ManagementFactory.getPlatformMBeanServer();
        ObjectName ofNode = new ObjectName("org.flotilladb:type=Node,name=\"" + ports.get(0) + "\"");
        ObjectName ofProcess = new ObjectName("org.flotilladb:type=Process");
        try (FlotillaDataSource source = new FlotillaDataSource(url, "", "");
                Connection connection = source.getConnection();
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES 1");
            sql.execute("CALL FLOTILLA_SUBSCRIBE('mailer', 't')");
            sql.execute("CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("backups") + "', '1d', 1, '10s')");
            HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + ports.get(1) + "/metrics"))
                    .build();
            HttpClient http = HttpClient.newHttpClient();
            String page;
            do {
                page = http.send(request, HttpResponse.BodyHandlers.ofString()).body();
            } while (!page.contains("\nflotilla_backup_age_seconds ")
                    || !jmx.isRegistered(ofNode)
                    || !jmx.isRegistered(ofProcess));
            Set<String> inStatus = new HashSet<>();
            for (ResultSet rows = sql.executeQuery("SELECT NAME FROM FLOTILLA_STATUS()"); rows.next(); ) {
                inStatus.add(rows.getString(1));
            }
            for (FlotillaMetric metric : FlotillaMetric.ALL) {
                boolean hasValue = !metric.name().equals("flotilla.certificate.validity");
                assertEquals(
                        hasValue,
                        page.contains(
                                "\n" + metric.prometheusName() + (metric.label().isEmpty() ? " " : "{")),
                        metric.name());
                for (MetricSeries series : metric.series()) {
                    Object value =
                            jmx.getAttribute(metric.scope() == MetricScope.PROCESS ? ofProcess : ofNode, series.key());
                    assertTrue(value != null || !hasValue || metric.scope() == MetricScope.SURVEY, series.key());
                    assertEquals(
                            hasValue && metric.scope() != MetricScope.SURVEY,
                            inStatus.contains(series.key()),
                            series.key());
                }
            }
            assertTrue((Long) jmx.getAttribute(ofProcess, "statements_insert") > 0);
            assertTrue(
                    Pattern.compile("duration_seconds_bucket\\{kind=\"insert\",le=\"\\+Inf\"} [1-9]")
                            .matcher(page)
                            .find(),
                    page);
        }
        assertFalse(jmx.isRegistered(ofNode));
    }

    @Test
    void slowStatementIsLoggedWithValuesOnlyIfAsked() throws Exception {
        // One after the other, because both listen to the log of the process.
        checkSlowStatement(false);
        checkSlowStatement(true);
    }

    private static void checkSlowStatement(boolean showsValues) throws Exception {
        while (!(LoggerFactory.getILoggerFactory() instanceof LoggerContext)) {
            // Another test initializes the log.
            Thread.onSpinWait();
        }
        Logger log = (Logger) LoggerFactory.getLogger("org.flotilladb.slow");
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:slow" + showsValues
                        + ";SLOW_STATEMENT_MS=0;SLOW_STATEMENT_VALUES=" + showsValues);
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE slow (id INT PRIMARY KEY, name VARCHAR) AS VALUES (1, 'a')");
            connection.setAutoCommit(false);
            try (PreparedStatement update =
                    connection.prepareStatement("UPDATE slow SET name = ? WHERE id = 1 AND name <> 'lit\neral'")) {
                update.setString(1, "parameter");
                update.execute();
            }
        } finally {
            log.detachAppender(events);
        }
        String line = List.copyOf(events.list).stream()
                .map(ILoggingEvent::getFormattedMessage)
                .filter(each -> each.contains("UPDATE slow"))
                .findAny()
                .orElseThrow();
        assertTrue(
                line.matches(
                        "A statement took \\d+ ms: UPDATE slow .* rows 1, retries 0, requests 1, .* ms for locks .* plan: UPDATE PUBLIC.SLOW /\\* .*ID = \\? \\*/.*"),
                line);
        assertEquals(showsValues, line.contains("'parameter'"), line);
        assertEquals(showsValues, line.contains("eral"), line);
    }

    @Test
    void flightRecorderGetsStatements() throws Exception {
        Path file = folder.resolve("recording.jfr");
        try (Recording recording = new Recording();
                Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:recorded");
                Statement sql = connection.createStatement()) {
            recording.enable("org.flotilladb.Statement").withThreshold(Duration.ZERO);
            recording.start();
            sql.execute("SELECT x AS recorded FROM SYSTEM_RANGE(1, 3)");
            recording.dump(file);
        }
        RecordedEvent event = RecordingFile.readAllEvents(file).stream()
                .filter(each -> each.getEventType().getName().equals("org.flotilladb.Statement"))
                .filter(each -> each.getString("statement").contains("recorded"))
                .findAny()
                .orElseThrow();
        assertEquals("SELECT x AS recorded FROM SYSTEM_RANGE(?, ?)", event.getString("statement"));
        assertEquals(3, event.getLong("rows"));
    }

    @Test
    void embeddedDatabaseShowsSizesAndLocalReads() throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:sizes;DATABASE_TO_LOWER=TRUE");
                Statement sql = connection.createStatement()) {
            sql.execute(
                    "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR) AS SELECT \"X\", REPEAT('v', 100) FROM SYSTEM_RANGE(1, 2000)");
            sql.execute("CREATE INDEX ON t (v); ANALYZE; CALL FLOTILLA_SPLIT('t', 500)");
            ResultSet size = sql.executeQuery("SELECT row_count, row_bytes, index_bytes, regions FROM flotilla.tables");
            assertTrue(size.next());
            assertEquals(2000, size.getLong(1));
            assertEquals(230_000.0, size.getDouble(2), 30_000);
            assertEquals(230_000.0, size.getDouble(3), 30_000);
            assertEquals(2, size.getLong(4));
            ResultSet share;
            do {
                assertFalse(Thread.interrupted());
                sql.execute("SELECT v FROM t WHERE id = 1");
                share = sql.executeQuery(
                        "SELECT 1 FROM flotilla.statements WHERE statement LIKE 'SELECT v%' AND local_share > 0.5");
            } while (!share.next());
            assertTrue(connection.unwrap(HealthCheck.class).check().serves());
        }
    }

    @Test
    void healthNamesMissingNodeAndThenLostMajority() throws Exception {
        List<String> addresses = ReservedPorts.addresses(3);
        List<ServerNode> nodes = addresses.stream()
                .map(address -> ServerNode.start(
                        NodeOptions.of(folder.resolve("n" + addresses.indexOf(address)), address)
                                .withPeers(addresses)
                                .withTiming(NodeTiming.FAST),
                        failure -> {},
                        notice -> {}))
                .toList();
        String url = "jdbc:flotilla://" + String.join(",", addresses) + "/main;SQL_AT=";
        try (Connection client = DriverManager.getConnection(url + "CLIENT");
                Connection atNode = DriverManager.getConnection(url + "NODE")) {
            for (int stopped = 0; stopped <= 2; stopped++) {
                for (Connection connection : List.of(client, atNode)) {
                    ClusterHealth health;
                    do {
                        assertFalse(Thread.interrupted());
                        health = connection.unwrap(HealthCheck.class).check();
                    } while (!health.missing().keySet().equals(Set.copyOf(addresses.subList(0, stopped))));
                    assertEquals(stopped < 2, health.serves(), health.problem());
                    assertEquals(stopped == 2, health.problem().contains(addresses.get(0)), health.problem());
                }
                nodes.get(stopped).close();
            }
        } finally {
            nodes.forEach(ServerNode::close);
        }
    }

    /** The lines of the table in docs/reference.md. */
    private static List<String> table() {
        List<String> lines =
                new ArrayList<>(List.of("| Prometheus | Status and JMX | Of | Meaning |", "| --- | --- | --- | --- |"));
        for (FlotillaMetric metric : FlotillaMetric.ALL) {
            lines.add("| `" + metric.prometheusName() + (metric.label().isEmpty() ? "" : "{" + metric.label() + "}")
                    + "` | "
                    + metric.series().stream()
                            .map(each -> "`" + each.key() + "`")
                            .collect(Collectors.joining(", "))
                    + " | " + metric.scope().name().toLowerCase(Locale.ROOT) + " | " + metric.help() + " |");
        }
        return lines;
    }
}
