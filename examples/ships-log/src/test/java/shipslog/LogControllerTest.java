package shipslog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.flotilladb.junit.FaultAtEachCommit;
import org.flotilladb.junit.FlotillaTest;
import org.flotilladb.junit.TestCluster;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest
@FlotillaTest(nodes = 3)
class LogControllerTest {
    @Autowired
    private LogController log;

    @FaultAtEachCommit
    void entryIsWrittenOnce() {
        log.write(new LogController.Text("Land ho", UUID.randomUUID()));
        assertEquals(List.of("Land ho"), texts());
    }

    @Test
    void logContinuesWithoutItsLeader(TestCluster cluster) throws SQLException {
        log.write(new LogController.Text("Storm", UUID.randomUUID()));
        cluster.stopLeaderOf("entry");
        log.write(new LogController.Text("Calm", UUID.randomUUID()));
        assertEquals(List.of("Calm", "Storm"), texts());
    }

    @Test
    void repeatedRequestWritesOneEntry() {
        LogController.Text entry = new LogController.Text("Fog", UUID.randomUUID());
        log.write(entry);
        log.write(entry);
        assertEquals(List.of("Fog"), texts());
    }

    private List<String> texts() {
        return log.entries().stream().map(LogController.Entry::text).toList();
    }
}
