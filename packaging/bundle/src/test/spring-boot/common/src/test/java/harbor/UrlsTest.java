package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ConfigurableApplicationContext;

/** The application with each form of URL: Flyway creates the table, JPA writes and reads it. */
class UrlsTest {
    private static final List<Socket> RESERVATIONS = new ArrayList<>();

    static {
        // Applications that start at the same time in one process cannot share the logging of Spring Boot.
        System.setProperty(LoggingSystem.SYSTEM_PROPERTY, LoggingSystem.NONE);
    }

    @TempDir
    Path directory;

    @Test
    void memoryUrlWorks() {
        try (ConfigurableApplicationContext application = start("jdbc:flotilla:mem:harbor")) {
            save(application, "Bea");
            hasBoats(application, "Ada", "Bea");
        }
    }

    @Test
    void fileUrlKeepsRows() {
        String url = "jdbc:flotilla:file:" + directory.resolve("harbor");
        try (ConfigurableApplicationContext application = start(url)) {
            save(application, "Bea");
        }
        try (ConfigurableApplicationContext application = start(url)) {
            hasBoats(application, "Ada", "Bea");
        }
    }

    @Test
    void nodeUrlsFormClusterForClients() throws Exception {
        List<String> addresses = reserveAddresses(3);
        String peers = String.join(",", addresses);
        List<Callable<ConfigurableApplicationContext>> starts = new ArrayList<>();
        for (String address : addresses) {
            Path data = directory.resolve("node-" + starts.size());
            starts.add(() -> start("jdbc:flotilla:node:" + data + ";LISTEN=" + address + ";PEERS=" + peers + ";SERVE_SESSIONS=TRUE"));
        }
        List<ConfigurableApplicationContext> instances = new ArrayList<>();
        ExecutorService threads = Executors.newFixedThreadPool(starts.size());
        try {
            for (Future<ConfigurableApplicationContext> started : threads.invokeAll(starts)) {
                instances.add(started.get());
            }
            save(instances.get(0), "Bea");
            hasBoats(instances.get(1), "Ada", "Bea");
            try (ConfigurableApplicationContext client = start("jdbc:flotilla://" + peers + "/main")) {
                save(client, "Clara");
                hasBoats(instances.get(2), "Ada", "Bea", "Clara");
            }
            try (ConfigurableApplicationContext client = start("jdbc:flotilla://" + peers + "/other;SQL_AT=NODE")) {
                save(client, "Dora");
                hasBoats(client, "Ada", "Dora");
            }
        } finally {
            instances.forEach(ConfigurableApplicationContext::close);
            threads.shutdown();
        }
    }

    /** A bound socket that does not listen keeps its port from other processes, and lets a node listen on it. */
    static List<String> reserveAddresses(int count) throws Exception {
        List<String> addresses = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            Socket reservation = new Socket();
            RESERVATIONS.add(reservation);
            reservation.setReuseAddress(true);
            reservation.bind(new InetSocketAddress(0));
            addresses.add("127.0.0.1:" + reservation.getLocalPort());
        }
        return addresses;
    }

    private static ConfigurableApplicationContext start(String url) {
        return new SpringApplicationBuilder(Harbor.class)
                .web(WebApplicationType.NONE)
                .run("--spring.datasource.url=" + url);
    }

    private static void save(ConfigurableApplicationContext application, String name) {
        application.getBean(Boats.class).save(new Boat(name, LocalDate.of(2000, 2, 29)));
    }

    /** The migration inserts the first boat. */
    private static void hasBoats(ConfigurableApplicationContext application, String... names) {
        List<String> found = application.getBean(Boats.class).findByNameContainingIgnoreCaseOrderByName("A").stream()
                .map(boat -> boat.name)
                .toList();
        assertEquals(List.of(names), found);
    }
}
