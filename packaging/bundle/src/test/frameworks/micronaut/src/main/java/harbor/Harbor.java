package harbor;

import io.micronaut.context.ApplicationContext;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

public class Harbor {
    public static void main(String[] arguments) throws SQLException {
        try (ApplicationContext context = ApplicationContext.run();
                Connection connection = context.getBean(DataSource.class).getConnection();
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE boat (name VARCHAR(100)) AS VALUES 'Ada'");
            ResultSet count = sql.executeQuery("SELECT COUNT(*) FROM boat");
            count.next();
            System.out.println("boats: " + count.getInt(1));
        }
    }
}
