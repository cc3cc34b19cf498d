package shipslog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import java.util.List;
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
        log.write(new LogController.Text("Land ho"));
        assertEquals(List.of("Land ho"), texts());
    }

    @Test
    void logContinuesWithoutItsLeader(TestCluster cluster) throws SQLException {
        log.write(new LogController.Text("Storm"));
        cluster.stopLeaderOf("entry");
        log.write(new LogController.Text("Calm"));
        assertEquals(List.of("Calm", "Storm"), texts());
    }

    private List<String> texts() {
        return log.entries().stream().map(LogController.Entry::text).toList();
    }
}
