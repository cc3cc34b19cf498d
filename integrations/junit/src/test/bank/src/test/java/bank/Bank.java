package bank;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;

record Bank(DataSource database) {
    void transfer(int from, int to, long amount) throws SQLException {
        UUID id = UUID.randomUUID();
        for (int attempt = 1; ; attempt++) {
            try (Connection connection = database.getConnection()) {
                connection.setAutoCommit(false);
                update(connection, "INSERT INTO transfer VALUES (?)", id);
                update(connection, "UPDATE account SET balance = balance - ? WHERE id = ?", amount, from);
                update(connection, "UPDATE account SET balance = balance + ? WHERE id = ?", amount, to);
                connection.commit();
                return;
            } catch (SQLException e) {
                if (e.getSQLState().equals("23505")) {
                    return; // An earlier attempt was committed.
                }
                if (attempt == 3) {
                    throw e;
                }
            }
        }
    }

    long balance(int account) throws SQLException {
        try (Connection connection = database.getConnection();
                PreparedStatement query = connection.prepareStatement("SELECT balance FROM account WHERE id = ?")) {
            query.setInt(1, account);
            try (ResultSet row = query.executeQuery()) {
                row.next();
                return row.getLong(1);
            }
        }
    }

    private static void update(Connection connection, String sql, Object... values) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.executeUpdate();
        }
    }
}
