package bank;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.SQLException;
import javax.sql.DataSource;
import org.flotilladb.junit.FlotillaTest;
import org.junit.jupiter.api.Test;

@FlotillaTest(setup = Migrations.class, scripts = "accounts.sql")
class BankTest {
    @Test
    void transferMovesMoney(DataSource database) throws SQLException {
        Bank bank = new Bank(database);
        bank.transfer(1, 2, 30);
        assertEquals(30, bank.balance(2));
    }
}
