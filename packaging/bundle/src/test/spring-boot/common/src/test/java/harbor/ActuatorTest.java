package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.flotilladb.FlotillaDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;

/** Health, readiness and metrics appear without a setting. The types of Actuator differ between Spring Boot 3 and 4. */
@Timeout(300)
class ActuatorTest {
    @TempDir
    Path directory;

    @Test
    void healthNamesMissingNodesWithoutFreeConnection() throws Exception {
        List<String> addresses = UrlsTest.reserveAddresses(3);
        String peers = String.join(",", addresses);
        List<FlotillaDataSource> nodes = new ArrayList<>();
        List<CompletableFuture<Void>> starts = new ArrayList<>();
        for (String address : addresses) {
            FlotillaDataSource node = new FlotillaDataSource(
                    "jdbc:flotilla:node:" + directory.resolve("n" + nodes.size()) + ";LISTEN=" + address + ";PEERS=" + peers, "", "");
            nodes.add(node);
            starts.add(CompletableFuture.runAsync(() -> connect(node), task -> new Thread(task).start()));
        }
        starts.forEach(CompletableFuture::join);
        try (ConfigurableApplicationContext application = start(
                new SpringApplicationBuilder(Harbor.class),
                "--spring.datasource.url=jdbc:flotilla://" + peers + "/main;OPERATION_TIMEOUT_MS=5000",
                "--spring.datasource.hikari.maximum-pool-size=2")) {
            await(application, db -> missing(db).isEmpty() && status(db).equals("UP"));
            DataSource pool = application.getBean(DataSource.class);
            try (Connection first = pool.getConnection();
                    Connection second = pool.getConnection()) {
                nodes.get(0).close();
                await(application, db -> missing(db).keySet().equals(Set.of(addresses.get(0))) && status(db).equals("UP"));
                assertTrue(isInReadiness(application, "db"));
                nodes.get(1).close();
                await(application, db -> missing(db).size() == 2 && status(db).equals("DOWN"));
            }
        } finally {
            nodes.forEach(FlotillaDataSource::close);
        }
    }

    @Test
    void metricsAppearAndEachDataSourceHasItsHealth() throws Exception {
        SpringApplicationBuilder builder = new SpringApplicationBuilder(Harbor.class).initializers((GenericApplicationContext context) -> {
            context.registerBean("first", DataSource.class, () -> pool("jdbc:flotilla:mem:first"), bean -> bean.setPrimary(true));
            context.registerBean("second", DataSource.class, () -> pool("jdbc:flotilla:mem:second"));
        });
        try (ConfigurableApplicationContext application = start(builder)) {
            for (String name : List.of("first", "second")) {
                while (!status(health(application, "db", name)).equals("UP")) {
                    assertFalse(Thread.interrupted());
                }
                assertEquals("Flotilla", details(health(application, "db", name)).get("database"));
                assertTrue(isInReadiness(application, "db/" + name));
            }
            assertFalse(isInReadiness(application, "diskSpace"));
            MeterRegistry registry = application.getBean(MeterRegistry.class);
            while (registry.get("flotilla.statements").tag("kind", "insert").functionCounter().count() == 0) {
                assertFalse(Thread.interrupted());
            }
            assertTrue(registry.get("flotilla.regions").gauges().stream().anyMatch(each -> each.getId().getTag("node").contains("second")));
        }
    }

    @Test
    void nodeOfUnusedPoolStartsWithTheApplication() throws Exception {
        List<String> addresses = UrlsTest.reserveAddresses(2);
        String url = "jdbc:flotilla:node:" + directory + ";LISTEN=" + addresses.get(0) + ";HTTP=" + addresses.get(1);
        SpringApplicationBuilder builder = new SpringApplicationBuilder(Harbor.class).initializers((GenericApplicationContext context) -> {
            context.registerBean("used", DataSource.class, () -> pool("jdbc:flotilla:mem:used"), bean -> bean.setPrimary(true));
            context.registerBean("unused", DataSource.class, () -> pool(url));
        });
        try (ConfigurableApplicationContext application = start(builder)) {
            while (!answers("http://" + addresses.get(1) + "/serving")) {
                assertFalse(Thread.interrupted());
                LockSupport.parkNanos(20_000_000);
            }
        }
    }

    private static boolean answers(String page) {
        try {
            URI.create(page).toURL().openConnection(Proxy.NO_PROXY).getInputStream().close();
            return true;
        } catch (IOException e) {
            return false;
        }
    }

    private static DataSource pool(String url) {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(url);
        return pool;
    }

    private static void connect(DataSource node) {
        try {
            node.getConnection().close();
        } catch (SQLException e) {
            throw new AssertionError(e);
        }
    }

    private static ConfigurableApplicationContext start(SpringApplicationBuilder builder, String... arguments) {
        return builder.web(WebApplicationType.NONE).properties("spring.jmx.enabled=true").run(arguments);
    }

    private static void await(ConfigurableApplicationContext application, Predicate<Object> condition) throws Exception {
        while (!condition.test(health(application, "db"))) {
            assertFalse(Thread.interrupted());
        }
    }

    private static Object health(ConfigurableApplicationContext application, String... path) throws Exception {
        Object endpoint = application.getBean("healthEndpoint");
        return endpoint.getClass().getMethod("healthForPath", String[].class).invoke(endpoint, (Object) path);
    }

    private static boolean isInReadiness(ConfigurableApplicationContext application, String path) throws Exception {
        return health(application, ("readiness/" + path).split("/")) != null;
    }

    private static String status(Object health) {
        return String.valueOf(new BeanWrapperImpl(health).getPropertyValue("status"));
    }

    private static Map<?, ?> details(Object health) {
        return (Map<?, ?>) new BeanWrapperImpl(health).getPropertyValue("details");
    }

    private static Map<?, ?> missing(Object health) {
        return (Map<?, ?>) details(health).get("missingNodes");
    }
}
