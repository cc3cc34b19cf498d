package org.flotilladb.server.cli.transfer.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import org.flotilladb.server.cli.transfer.format.SourceFile;
import org.flotilladb.server.cli.transfer.types.TableName;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImportJobTest {
    @Test
    void batchesCountOnlyTheKeysThatRowsWrite(@TempDir Path folder) throws Exception {
        try (Connection connection = DriverManager.getConnection("jdbc:flotilla:mem:");
                Statement sql = connection.createStatement();
                SourceFile file = SourceFile.of(Files.createFile(folder.resolve("empty")));
                ImportJob job = ImportJob.withoutCheckpoints(connection, file)) {
            sql.execute(
                    "CREATE TABLE numbered(id INT PRIMARY KEY); CREATE TABLE named(name VARCHAR PRIMARY KEY, n INT REFERENCES numbered)");
            assertEquals(1, job.keysPerRow(new TableName("PUBLIC", "NUMBERED")));
            // The row, its entries in two indexes, and the lock of its parent.
            assertEquals(4, job.keysPerRow(new TableName("PUBLIC", "NAMED")));
        }
    }
}
