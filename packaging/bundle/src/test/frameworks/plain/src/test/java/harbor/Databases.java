package harbor;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.UUID;
import javax.sql.DataSource;
import org.flotilladb.FlotillaDataSource;

final class Databases {
    private Databases() {}

    static String newUrl() {
        return "jdbc:flotilla:mem:" + UUID.randomUUID() + ";DB_CLOSE_DELAY=-1";
    }

    static DataSource of(String url) {
        return new FlotillaDataSource(url, "", "");
    }

    /** Runs statements, and returns the first value of the last one if that is a query. */
    static String run(DataSource source, String sql) throws SQLException {
        try (Connection connection = source.getConnection();
                var statement = connection.createStatement()) {
            if (!statement.execute(sql)) {
                return null;
            }
            ResultSet rows = statement.getResultSet();
            return rows.next() ? rows.getString(1) : null;
        }
    }
}
