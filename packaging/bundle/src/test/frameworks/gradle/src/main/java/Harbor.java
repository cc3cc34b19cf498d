import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

public class Harbor {
    public static void main(String[] arguments) throws SQLException {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:file:./harbor")) {
            connection.createStatement().execute("CREATE TABLE boat (id INT)");
        }
    }
}
