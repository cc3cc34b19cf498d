package harbor;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Writes a row to the database of a URL, after the statements of further arguments, and prints it. */
public class Harbor {
    public static void main(String[] arguments) throws SQLException {
        try (Connection connection = DriverManager.getConnection(arguments[0]);
                Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE boat (name VARCHAR(100) PRIMARY KEY)");
            for (int i = 1; i < arguments.length; i++) {
                sql.execute(arguments[i]);
            }
            sql.execute("INSERT INTO boat VALUES ('Ada'); ALTER TABLE boat ADD launched DATE");
            ResultSet rows = sql.executeQuery("SELECT LISTAGG(name) FROM boat");
            rows.next();
            System.out.println(rows.getString(1));
        }
    }
}
