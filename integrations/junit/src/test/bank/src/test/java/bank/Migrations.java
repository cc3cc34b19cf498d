package bank;

import javax.sql.DataSource;
import org.flotilladb.junit.DatabaseSetup;
import org.flywaydb.core.Flyway;

class Migrations implements DatabaseSetup {
    @Override
    public void run(DataSource database) {
        Flyway.configure().dataSource(database).load().migrate();
    }
}
