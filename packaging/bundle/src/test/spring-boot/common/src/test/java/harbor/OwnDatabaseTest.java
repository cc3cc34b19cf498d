package harbor;

import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.test.context.support.DependencyInjectionTestExecutionListener;
import org.springframework.test.context.TestExecutionListeners;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.sql.Connection;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import javax.sql.DataSource;
import org.flotilladb.junit.CommitFault;
import org.flotilladb.junit.FlotillaTest;
import org.flotilladb.junit.TestCluster;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.core.SpringVersion;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.test.context.TestContextManager;
import org.springframework.test.context.jdbc.Sql;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** The URL is that of production, whose variables are unset. */
@SpringBootTest(
        properties = {
            "spring.datasource.url=jdbc:flotilla:node:${HARBOR_DATA};MODE=PostgreSQL",
            "spring.flyway.user=migrator",
            "spring.flyway.password=secret",
            "spring.datasource.hikari.autoCommit=false",
            "spring.datasource.hikari.transaction-isolation=TRANSACTION_SERIALIZABLE",
            "spring.jpa.properties.hibernate.connection.provider_disables_autocommit=true"
        })
@FlotillaTest(scripts = "more-boats.sql")
class OwnDatabaseTest {
    private static final Set<Long> BERTHS = new HashSet<>();

    private final Boats boats;
    private final JdbcTemplate jdbc;

    @Autowired
    OwnDatabaseTest(Boats boats, DataSource database) {
        this.boats = boats;
        this.jdbc = new JdbcTemplate(database);
    }

    @RepeatedTest(3)
    void eachTestBeginsAfterMigrationsAndScriptsInAllThreads(DataSource own) {
        assertEquals(3, CompletableFuture.supplyAsync(() -> boats.save(new Boat("Cora", null)).id).join());
        assertEquals(3, new JdbcTemplate(own).queryForObject("SELECT COUNT(*) FROM boat", Integer.class));
        assertEquals("PostgreSQL", jdbc.queryForObject("SELECT setting_value FROM information_schema.settings WHERE setting_name = 'MODE'", String.class));
        assertTrue(BERTHS.add(jdbc.queryForObject("SELECT NEXT VALUE FOR berth", Long.class)), "a sequence has begun again");
    }

    @RepeatedTest(2)
    void sequenceNeverBeginsBelowThatOfTheTemplate() {
        assertTrue(jdbc.queryForObject("SELECT NEXT VALUE FOR pier", Long.class) >= 100);
        jdbc.execute("ALTER SEQUENCE pier RESTART WITH 1");
    }

    @Test
    void transactionsBehaveAsWithThePool(@Autowired TransactionTemplate transaction) {
        transaction.executeWithoutResult(status -> {
            boats.saveAndFlush(new Boat("Cora", null));
            Integer isolation = jdbc.execute(Connection::getTransactionIsolation);
            assertEquals(Connection.TRANSACTION_SERIALIZABLE, isolation);
            status.setRollbackOnly();
        });
        assertEquals(2, boats.count());
    }

    @BeforeAll
    static void beansHaveNoDatabaseBeforeTheFirstTest(@Autowired JdbcTemplate jdbc) {
        Exception refusal = assertThrows(RuntimeException.class, () -> jdbc.update("DELETE FROM boat"));
        assertTrue(String.valueOf(refusal.getCause()).contains("Use @BeforeEach"), refusal::toString);
    }

    @Test
    void scriptForTheWholeClassIsRefused() {
        Exception refusal = assertThrows(IllegalStateException.class, new TestContextManager(WithClassScript.class)::beforeTestClass);
        assertTrue(refusal.getMessage().contains("BEFORE_TEST_CLASS"), refusal::toString);
    }

    @SpringBootTest
    @FlotillaTest
    @Sql(statements = "DELETE FROM boat", executionPhase = Sql.ExecutionPhase.BEFORE_TEST_CLASS)
    static class WithClassScript {}

    @Test
    void nestedClassHasAnotherDatabaseOnlyIfTheOuterBeansFollow() throws Exception {
        TestContextManager nested = new TestContextManager(WithOtherNodes.class);
        if (SpringVersion.getVersion().startsWith("6.")) {
            assertThrows(IllegalStateException.class, nested::beforeTestClass);
        } else {
            assertDoesNotThrow(nested::beforeTestClass);
        }
    }

    @FlotillaTest(nodes = 3)
    class WithOtherNodes {}

    @Test
    void repositorySeesTheConflictOfItsCommit(TestCluster cluster) {
        cluster.failNextCommit(CommitFault.CONFLICT);
        assertThrows(ConcurrencyFailureException.class, () -> boats.save(new Boat("Cora", null)));
        assertEquals(2, boats.count());
    }

    @Nested
    class WithListenersOfSpring {
        @Test
        @Transactional
        @Sql(statements = "DELETE FROM boat WHERE name = 'Ada'")
        void transactionAndScriptUseTheDatabaseOfTheTest() {
            assertEquals(1, boats.count());
        }
    }

    @SpringJUnitConfig(Object.class)
    @FlotillaTest
    @TestExecutionListeners(DependencyInjectionTestExecutionListener.class)
    static class WithOwnListeners {
        @Test
        void test() {}
    }

    @Test
    void listenersThatReplaceOursFailTheTest() {
        SummaryGeneratingListener outcome = new SummaryGeneratingListener();
        // Another thread does not have the database of this test.
        CompletableFuture.runAsync(() -> LauncherFactory.create().execute(
                LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(WithOwnListeners.class)).build(), outcome),
                task -> new Thread(task).start()).join();
        assertTrue(outcome.getSummary().getFailures().get(0).getException().getMessage().contains("MERGE_WITH_DEFAULTS"));
    }
}
