package org.flotilladb.spring;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.concurrent.CountDownLatch;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;

class DataSourceHealthTest {
    @Test
    void firstCheckWithoutAConnectionNamesTheCauses() {
        CountDownLatch checked = new CountDownLatch(1);
        DataSource waiting = (DataSource) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DataSource.class}, (proxy, method, arguments) -> {
                    checked.await();
                    throw new SQLException("too late");
                });
        String problem = new DataSourceHealth(waiting).check().problem();
        checked.countDown();
        assertTrue(problem.contains("no majority") && problem.contains("flotilla status"), problem);
    }
}
