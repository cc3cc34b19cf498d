package org.flotilladb.sqltests.jdbc;

import static org.flotilladb.sqltests.jdbc.RemoteDatabase.rows;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A row that its own statement has deleted stays deleted. The engine's own tests have another write buffer. */
class DeletedRowsTest {
    @ParameterizedTest
    @ValueSource(strings = {"COMMIT", "SAVEPOINT inserted"})
    void mergeSkipsTheRowThatItsCascadeHasDeleted(String afterInsert) throws SQLException {
        try (Connection db = DriverManager.getConnection("jdbc:flotilla:mem:tree")) {
            rows(db, "CREATE TABLE tree (id INT PRIMARY KEY, up INT REFERENCES tree ON DELETE CASCADE, n INT UNIQUE)");
            db.setAutoCommit(false);
            rows(db, "INSERT INTO tree VALUES (1, NULL, 10), (2, 1, 20), (3, NULL, 30)");
            rows(db, afterInsert);
            rows(
                    db,
                    "MERGE INTO tree USING (VALUES 1, 2, 3) u(i) ON id = i WHEN MATCHED AND i = 1 THEN DELETE"
                            + " WHEN MATCHED THEN UPDATE SET n = n + 1");
            db.commit();

            assertEquals(List.of("31"), rows(db, "SELECT n FROM tree WHERE id > 0"));
            assertEquals(List.of(), rows(db, "SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE DAMAGE"));
        }
    }
}
