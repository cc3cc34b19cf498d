package bank;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import org.flotilladb.junit.FlotillaTest;
import org.flotilladb.junit.TestCluster;
import org.junit.jupiter.api.Test;

@FlotillaTest(setup = Migrations.class, scripts = "accounts.sql", nodes = 3)
class FailoverTest {
    @Test
    void transferOutlastsItsLeader(TestCluster cluster) throws SQLException {
        Bank bank = new Bank(cluster.dataSource());
        bank.transfer(1, 2, 30);
        cluster.stopLeaderOf("account");
        assertEquals(30, bank.balance(2));
    }
}
