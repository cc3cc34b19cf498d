package org.flotilladb.driver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.HashSet;
import java.util.Set;
import org.flotilladb.Driver;
import org.flotilladb.proto.LockInfo;
import org.flotilladb.proto.netty.NettyThreads;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EarlyClassesTest {
    @ParameterizedTest
    @CsvSource({"FILE, false", "CLUSTER, true"})
    void classesOfConflictsAreFoundAndTheDriverIsNotRegistered(JdbcUrl.Kind kind, boolean hasNetwork) {
        Set<String> found = new HashSet<>();
        EarlyClasses.visit(kind, () -> false, found::add);
        assertTrue(found.contains(LockInfo.class.getName()));
        assertFalse(found.contains(Driver.class.getName()));
        assertEquals(hasNetwork, found.contains(NettyThreads.class.getName()));
    }
}
