import java.sql.*;
import java.util.Scanner;

/**
 * A client of the earlier commit that uses the table MIGRATED while a later one changes its columns. Each column Cn has the value n in all
 * rows. For each line of the standard input it inserts a row, reads all rows, and answers "reads" or "refused". It fails at a wrong value.
 * It keeps its connection, so it has known the former columns. The argument is the URL.
 */
public class UpgradeReader {
    public static void main(String[] args) throws Exception {
        try (Connection connection = DriverManager.getConnection(args[0]); Statement sql = connection.createStatement()) {
            for (Scanner steps = new Scanner(System.in); steps.hasNextLine(); ) {
                String step = steps.nextLine();
                boolean writes = succeeds(sql, "INSERT INTO migrated DEFAULT VALUES");
                boolean reads = succeeds(sql, "SELECT * FROM migrated");
                if (reads != writes) {
                    throw new AssertionError("the client can only " + (reads ? "read: " : "write: ") + step);
                }
                if (reads) {
                    verify(sql.getResultSet(), step);
                } else if (succeeds(sql, "CREATE TABLE migrated(id INT)")) {
                    throw new AssertionError("the client has created the table again: " + step);
                }
                System.out.println(reads ? "reads" : "refused");
            }
        }
    }

    /** The end of a leader may end a transaction. */
    private static boolean succeeds(Statement sql, String text) {
        for (int attempt = 1; ; attempt++) {
            try {
                sql.execute(text);
                return true;
            } catch (SQLException e) {
                if (!"40001".equals(e.getSQLState()) || attempt == 10) {
                    System.err.println(e);
                    return false;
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
