package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Path;
import java.util.List;
import javax.sql.DataSource;
import org.flotilladb.FlotillaDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.jdbc.init.DataSourceScriptDatabaseInitializer;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** The defaults for Spring Boot depend on the DataSource that a bean really uses. */
class DefaultsTest {
    private static final String MEMORY = "--spring.datasource.url=jdbc:flotilla:mem:defaults";
    private static final String NO_FLYWAY = "--spring.flyway.enabled=false";
    private static final String SCRIPT = "--spring.sql.init.schema-locations=classpath:application-tables.sql";

    @TempDir
    Path directory;

    /** Starts the application with a library whose tables are for embedded databases only, like those of Spring Batch. */
    private static List<String> tablesAfterStart(DataSource own, String... properties) {
        SpringApplication application = new SpringApplication(Harbor.class);
        application.addInitializers((GenericApplicationContext context) -> {
            if (own != null) {
                context.registerBean(DataSource.class, () -> own);
            }
            DatabaseInitializationSettings settings = new DatabaseInitializationSettings();
            settings.setSchemaLocations(List.of("classpath:library-tables.sql"));
            context.registerBean("library", Object.class,
                    () -> new DataSourceScriptDatabaseInitializer(context.getBean(DataSource.class), settings));
        });
        try (ConfigurableApplicationContext context = application.run(properties)) {
            return context.getBean(JdbcTemplate.class).queryForList(
                    "SELECT table_name FROM information_schema.tables WHERE table_schema = 'PUBLIC' ORDER BY 1", String.class);
        }
    }

    @Test
    void databaseInMemoryGetsTablesOfScriptsEntitiesAndLibraries() {
        assertEquals(List.of("APPLICATION", "BOAT", "LIBRARY"), tablesAfterStart(null, MEMORY, NO_FLYWAY, SCRIPT));
    }

    @Test
    void propertiesOfTheApplicationWin() {
        assertEquals(List.of("LIBRARY"), tablesAfterStart(null, MEMORY, NO_FLYWAY, SCRIPT,
                "--spring.sql.init.mode=never", "--spring.jpa.hibernate.ddl-auto=none"));
    }

    @Test
    void applicationThatNamesTheDriverCreatesItsOwnTables() {
        assertEquals(List.of("LIBRARY"), tablesAfterStart(null, MEMORY, NO_FLYWAY, SCRIPT,
                "--spring.datasource.driver-class-name=org.flotilladb.Driver"));
    }

    @Test
    void lastingDataSourceIsUntouchedAlthoughThePropertyNamesMemory() {
        DataSource lasting = new FlotillaDataSource("jdbc:flotilla:file:" + directory.resolve("lasting"), "", "");
        assertEquals(List.of(), tablesAfterStart(lasting, MEMORY, NO_FLYWAY, SCRIPT));
    }

    @Test
    void dataSourceInMemoryGetsTablesAlthoughThePropertyNamesADirectory() {
        DataSource memory = new FlotillaDataSource("jdbc:flotilla:mem:own;DB_CLOSE_DELAY=-1", "", "");
        assertEquals(List.of("APPLICATION", "BOAT", "LIBRARY"), tablesAfterStart(memory, NO_FLYWAY, SCRIPT));
    }

    @Test
    void flywayFindsTheDriverOfItsOwnUrl() {
        String url = "jdbc:flotilla:file:" + directory.resolve("migrated");
        assertEquals(List.of("BOAT", "flyway_schema_history"),
                tablesAfterStart(null, "--spring.datasource.url=" + url, "--spring.flyway.url=" + url));
    }

    @Test
    void contextWithoutDataSourceIgnoresUnsetPlaceholder() {
        SpringApplication.run(WithoutDatabase.class, "--spring.datasource.url=${HARBOR_URL}").close();
    }

    static class WithoutDatabase {}
}
