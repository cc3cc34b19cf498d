package org.flotilladb.sqltests.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.flotilladb.sqltests.cluster.SessionsAtNodesTest.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.flotilladb.base.ReservedPorts;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real Prometheus with the files of {@code packaging}. */
@Tag("prometheus")
@Timeout(400)
class PrometheusTest {
    private static final Path PACKAGING = Path.of(System.getProperty("flotilla.root"), "packaging");
    private static final Pattern QUERY = Pattern.compile("\"expr\": \"(.*)\"}");
    private static final Pattern VALUE = Pattern.compile("\"value\":\\[[\\d.]+,\"\\d");

    @TempDir
    private Path folder;

    private final HttpClient http = HttpClient.newHttpClient();
    private final List<String> ports = ReservedPorts.addresses(7);
    private final List<JavaProcess> processes = new ArrayList<>();

    @AfterEach
    void stop() {
        processes.forEach(JavaProcess::close);
    }

    @Test
    void dashboardHasDataAndKilledNodeFiresItsAlert() throws Exception {
        assumeTrue(
                Stream.of(System.getenv("PATH").split(File.pathSeparator))
                        .anyMatch(each -> Files.isExecutable(Path.of(each, "prometheus"))),
                "Prometheus is not installed");
        String peers = String.join(",", ports.subList(0, 3));
        for (int i = 0; i < 3; i++) {
            processes.add(JavaProcess.start(
                    folder,
                    "org.flotilladb.server.cli.Main",
                    List.of(
                            "server",
                            "--data",
                            "n" + i,
                            "--listen",
                            ports.get(i),
                            "--peers",
                            peers,
                            "--http",
                            ports.get(3 + i))));
        }
        Path settings = Files.writeString(folder.resolve("prometheus.yaml"), """
                global: {scrape_interval: 2s, evaluation_interval: 2s}
                rule_files: ['%s']
                scrape_configs: [{job_name: flotilla, static_configs: [{targets: %s}]}]
                """.formatted(
                PACKAGING.resolve("prometheus-alerts.yaml"),
                ports.subList(3, 6).stream().map(port -> "'" + port + "'").toList()));
        promtool("", "check", "config", settings.toString());
        for (JavaProcess node : processes) {
            node.awaitOutput(line -> line.contains("listens on"), 120_000);
        }
        processes.add(JavaProcess.start(
                folder,
                List.of("prometheus", "--config.file=" + settings, "--web.listen-address=" + ports.get(6)),
                line -> {}));
        String url = "jdbc:flotilla://" + peers + "/main";
        try (Connection admin = DriverManager.getConnection(url);
                Connection load = DriverManager.getConnection(url + ";SQL_AT=NODE")) {
            execute(admin, "CREATE TABLE t (id INT PRIMARY KEY, n INT) AS VALUES (1, 0)");
            execute(admin, "CALL FLOTILLA_SCHEDULE_BACKUP('" + folder.resolve("backups") + "', '1d', 1, '10s')");
            String dashboard = Files.readString(PACKAGING.resolve("grafana-dashboard.json"));
            List<String> queries = QUERY.matcher(dashboard)
                    .results()
                    .map(match -> match.group(1)
                            .replace("\\\"", "\"")
                            .replace("$job", "flotilla")
                            .replace("$__rate_interval", "20s"))
                    .toList();
            assertEquals(dashboard.split("\"expr\"", -1).length - 1, queries.size(), "the pattern finds all queries");
            assertFalse(queries.isEmpty());
            for (String query : queries) {
                awaitData(query, load);
            }
            awaitData("count(up == 1) == 3 unless on () ALERTS{alertstate='firing'}", load);
            promtool(get(ports.get(3) + "/metrics"), "check", "metrics");
            processes.get(1).kill();
            awaitData(
                    "ALERTS{alertname='FlotillaNodeDown', alertstate='firing', instance='" + ports.get(4) + "'}", load);
            awaitData("ALERTS{alertname='FlotillaRegionsLackReplicas'}", load);
            awaitData("flotilla_replication_lag_entries > 0", load);
        }
        processes.get(2).kill();
        awaitData("ALERTS{alertname='FlotillaNoMajority', instance='" + ports.get(3) + "'}", null);
    }

    /** @param load null without a majority */
    private void awaitData(String query, Connection load) throws Exception {
        while (!VALUE.matcher(get(ports.get(6) + "/api/v1/query?query=" + URLEncoder.encode(query, UTF_8)))
                .find()) {
            assertFalse(Thread.interrupted(), query);
            if (load != null) {
                execute(load, "UPDATE t SET n = n + 1");
            }
        }
    }

    private String get(String address) throws InterruptedException {
        try {
            return http.send(
                            HttpRequest.newBuilder(URI.create("http://" + address))
                                    .build(),
                            HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException notStarted) {
            return "";
        }
    }

    private void promtool(String input, String... arguments) throws IOException {
        try (JavaProcess tool = JavaProcess.start(
                folder,
                Stream.concat(Stream.of("promtool"), Stream.of(arguments)).toList(),
                line -> {})) {
            tool.send(input);
            tool.endInput();
            assertEquals(0, tool.waitFor(60_000), tool.toString());
        }
    }
}
