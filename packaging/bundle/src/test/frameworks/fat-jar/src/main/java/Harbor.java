import java.sql.Connection;
import java.sql.DriverManager;
import liquibase.Liquibase;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import org.flotilladb.FlotillaDataSource;
import org.flywaydb.core.Flyway;

/** Migrates with the library that the argument names. */
public class Harbor {
    public static void main(String[] arguments) throws Exception {
        String url = "jdbc:flotilla:file:./data/" + arguments[0];
        try (Connection connection = DriverManager.getConnection(url)) {
            if (arguments[0].equals("flyway")) {
                Flyway.configure().dataSource(new FlotillaDataSource(url, "", "")).load().migrate();
                connection.createStatement().execute("TABLE boat");
            } else {
                new Liquibase("berths.sql", new ClassLoaderResourceAccessor(), new JdbcConnection(connection)).update("");
                connection.createStatement().execute("TABLE berth");
            }
        }
        System.out.println("migrated");
    }
}
