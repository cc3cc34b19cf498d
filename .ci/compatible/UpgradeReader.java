import java.sql.*;
import java.util.Scanner;

/**
 * A client of the baseline that uses the table MIGRATED while others change its columns. Each column Cn has the value n in all rows. For each
 * line of the standard input it inserts a row, and reads all rows. It keeps its connection, so it has known the former columns. The argument is
 * the URL.
 */
public class UpgradeReader {
    public static void main(String[] args) throws Exception {
        try (Connection connection = DriverManager.getConnection(args[0]); Statement sql = connection.createStatement()) {
            for (Scanner steps = new Scanner(System.in); steps.hasNextLine(); ) {
                String step = steps.nextLine();
                execute(sql, "INSERT INTO migrated DEFAULT VALUES");
                execute(sql, "SELECT * FROM migrated");
                verify(sql.getResultSet(), step);
                System.out.println("the baseline reads the changed columns");
            }
        }
    }

    /** The end of a leader may end a transaction. */
    private static void execute(Statement sql, String text) throws SQLException {
        for (int attempt = 1; ; attempt++) {
            try {
                sql.execute(text);
                return;
            } catch (SQLException e) {
                if (!"40001".equals(e.getSQLState()) || attempt == 10) {
                    throw e;
                }
            }
        }
    }

    private static void verify(ResultSet rows, String step) throws SQLException {
        while (rows.next()) {
            for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
                String name = rows.getMetaData().getColumnName(i);
                if (!name.equals("C" + rows.getString(i))) {
                    throw new AssertionError("the column " + name + " has the value " + rows.getString(i) + ": " + step);
                }
            }
        }
    }
}
