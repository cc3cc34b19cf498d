package org.flotilladb.server.cli;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.Callable;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.DatabaseBackups;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.ErrorFormatter;
import org.flotilladb.server.cli.common.ProgressBar;
import org.flotilladb.server.cli.common.UsageException;
import org.flotilladb.server.cli.connect.ConnectionOptions;
import org.flotilladb.server.cli.connect.NodeAddresses;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code backup} writes a database to a file. Administrators use it. */
@Command(
        name = "backup",
        description = "Save the data of one moment while other clients continue to write.",
        footer = {
            "",
            "A directory receives another file each time, which contains only the changes since the last one.",
            "A name with an extension, such as shop.backup, is one file with a full backup.",
            "With FLOTILLA_BACKUP_PASSPHRASE in the environment, the backup is encrypted."
        })
public final class BackupCommand implements Callable<Integer> {
    @Parameters(
            index = "0",
            paramLabel = "URL",
            description = "A jdbc:flotilla: URL, or HOST:PORT,HOST:PORT of a cluster with one database.")
    private String url;

    @Parameters(
            index = "1",
            paramLabel = "TARGET",
            description = "A directory or a file, also in a bucket: s3://BUCKET/PREFIX.")
    private String target;

    @Option(names = "--full", description = "Store all data, even if the directory has an earlier backup.")
    private boolean full;

    @Mixin
    private ThreadsOption threads;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException {
        int threadCount = threads.count();
        try (Connection connection = connections.openExisting("backup", url)) {
            if (!connection.isWrapperFor(DatabaseBackups.class)) {
                throw new UsageException("backup wants a database of Flotilla, whose URL begins with jdbc:flotilla:");
            }
            BackupInfo info;
            try (ProgressBar bar = ProgressBar.onStandardError()) {
                info = connection.unwrap(DatabaseBackups.class).take(target, full, threadCount, bar);
            }
            System.out.println("Wrote " + info.file() + ": " + info.summary() + ".");
            List<String> others = ConnectionOptions.otherDatabases(connection, url);
            if (!others.isEmpty()) {
                // A script that names the cluster must not take one database for all of it.
                throw new CliException("this backup does not contain the database "
                        + ErrorFormatter.oneLine(String.join(", nor ", others))
                        + ". Save each database into a location of its own, with the URL "
                        + NodeAddresses.url("backup", url) + "/NAME");
            }
        }
        return 0;
    }
}
