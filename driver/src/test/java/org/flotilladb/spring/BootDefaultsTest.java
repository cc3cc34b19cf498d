package org.flotilladb.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.driver.DatabaseAccess;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.boot.jdbc.autoconfigure.DataSourceProperties;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.core.env.MapPropertySource;

/** The applications in packaging/bundle/src/test/spring-boot test the defaults that need a database. */
class BootDefaultsTest {
    private static String driverOf(String url, String configuredDriver) {
        DataSourceProperties properties = new DataSourceProperties();
        properties.setUrl(url);
        properties.setDriverClassName(configuredDriver);
        DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
        new BootDefaults().postProcessBeanFactory(beans);
        beans.initializeBean(properties, "properties");
        return properties.getDriverClassName();
    }

    @Test
    void flotillaUrlSetsDriver() {
        assertEquals("org.flotilladb.Driver", driverOf("jdbc:flotilla:file:./data", null));
    }

    @Test
    void otherDatabasesGetNoDriver() {
        assertNull(driverOf("jdbc:postgresql://localhost/x", null));
        assertNull(driverOf(null, null));
    }

    @Test
    void configuredDriverStays() {
        assertEquals("shop.LoggingDriver", driverOf("jdbc:flotilla:mem:x", "shop.LoggingDriver"));
    }

    @Test
    void startCreatesOnlyTheLazyDataSourceOfANode() {
        assertEquals(List.of("main"), createdAtStart("jdbc:flotilla:node:data"));
        assertEquals(List.of(), createdAtStart("jdbc:postgresql://${UNSET}/x"));
    }

    private static List<String> createdAtStart(String url) {
        List<String> created = new ArrayList<>();
        try (GenericApplicationContext context = new GenericApplicationContext()) {
            context.getEnvironment()
                    .getPropertySources()
                    .addFirst(new MapPropertySource("test", Map.of("spring.datasource.url", url)));
            for (String name : List.of("main", "archive")) {
                Supplier<DataSource> source = () -> {
                    created.add(name);
                    return new FlotillaDataSource();
                };
                context.registerBean(name, DataSource.class, source, bean -> {
                    bean.setLazyInit(true);
                    bean.setPrimary(name.equals("main"));
                });
            }
            new BootDefaults().initialize(context);
            context.refresh();
        }
        return created;
    }

    @Test
    void testDatabaseKeepsSettings() throws SQLException {
        String url = "jdbc:flotilla:node:./data;LISTEN=127.0.0.1:7411;IFEXISTS=TRUE;MODE=PostgreSQL";
        assertEquals("jdbc:flotilla:mem:test;MODE=POSTGRESQL", DatabaseAccess.inMemory(url, "test"));
    }
}
