package bank;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import javax.sql.DataSource;
import org.flotilladb.junit.FaultAtEachCommit;
import org.flotilladb.junit.FlotillaTest;

@FlotillaTest(setup = Migrations.class, scripts = "accounts.sql")
class RetryTest {
    @FaultAtEachCommit
    void transferHappensOnce(DataSource database) throws SQLException {
        Bank bank = new Bank(database);
        bank.transfer(1, 2, 30);
        assertEquals(30, bank.balance(2));
    }
}
