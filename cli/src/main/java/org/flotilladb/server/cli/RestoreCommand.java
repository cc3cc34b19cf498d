package org.flotilladb.server.cli;

import java.io.File;
import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.DatabaseRestores;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.LogCoverage;
import org.flotilladb.engine.backup.VerifiedBackup;
import org.flotilladb.engine.factory.StoredBackups;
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

/** The command {@code restore} creates a database from a backup. It also lists and verifies backups. */
@Command(
        name = "restore",
        description = "Create a database from a backup, or return a database to an earlier point in time.",
        footer = {"", "The database appears only when it is complete. It has the users and passwords of the backup."})
public final class RestoreCommand implements Callable<Integer> {
    @Parameters(
            index = "0",
            paramLabel = "SOURCE",
            description = "The file of a backup, or a directory or s3://BUCKET/PREFIX for its newest state.")
    private String source;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "URL",
            description = "A jdbc:flotilla: URL, or HOST:PORT,HOST:PORT of a cluster to keep the name of the database.")
    private String url;

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = {
                "Use the newest state up to this time: '2027-01-31 09:54:30', or 2027-01-31T09:54:30Z for UTC.",
                "Also an age such as 10min, a result of FLOTILLA_POSITION(), or a run of --list for its newest state."
            })
    private String at;

    @Option(
            names = "--replace",
            description =
                    "Replace the database of the URL, also while it runs. It must keep its backups in SOURCE, and they go on.")
    private boolean replace;

    @Option(
            names = "--choose",
            paramLabel = "RUN|TIME",
            description =
                    "Only make this run, or this earlier state, the one that the next start restores. Needs no URL.")
    private String choose;

    @Option(names = "--list", description = "Only list the backups, and the times that their log covers. Needs no URL.")
    private boolean list;

    @Option(
            names = "--verify",
            description = "Only read the backup and its log, and compare their checksums. Needs no URL.")
    private boolean verify;

    @Option(names = "--discard", description = "Only remove what an interrupted restore has written to the URL.")
    private boolean discard;

    @Mixin
    private ThreadsOption threads;

    @Mixin
    private ConnectionOptions connections;

    @Override
    public Integer call() throws SQLException {
        checkArguments();
        if (list) {
            list();
        } else if (discard) {
            discard();
        } else {
            String result;
            try (ProgressBar bar = ProgressBar.onStandardError()) {
                result = choose == null
                        ? restore(bar)
                        : "The next start without data restores " + StoredBackups.choose(source, choose.strip(), bar)
                                + ". Other runs may no longer write there.";
            }
            System.out.println(result);
        }
        return 0;
    }

    private void checkArguments() throws SQLException {
        if (Stream.of(list, verify, discard, replace, choose != null)
                        .filter(Boolean::booleanValue)
                        .count()
                > 1) {
            throw new UsageException("--replace, --choose, --list, --verify and --discard exclude each other");
        }
        if (choose != null && at != null) {
            throw new UsageException("--choose takes the time itself: omit --at");
        }
        String moment = replace ? at : choose;
        if (moment != null
                && !StoredBackups.isPosition(moment.strip())
                && time(moment).isAfter(Instant.now())) {
            throw new UsageException(
                    "the time " + time(moment) + " is in the future: check its date and its time zone");
        }
        if (source.startsWith("jdbc:")) {
            throw new UsageException("the backup comes first: flotilla restore SOURCE URL");
        }
        if ((list || verify || choose != null) != (url == null)) {
            throw new UsageException(
                    url == null
                            ? "the URL of the new database is missing, for example jdbc:flotilla:file:restored"
                            : "--choose, --list and --verify restore nothing: omit the URL");
        }
        if (url != null) {
            // Reports a wrong URL before the verification, which may take long.
            String full = NodeAddresses.url("restore", url);
            if (!DatabaseAccess.accepts(full)) {
                throw new UsageException("restore wants a URL that begins with jdbc:flotilla:");
            }
            DatabaseAccess.security(full, connections.login());
        }
    }

    private void list() throws SQLException {
        int damaged = 0;
        Map<String, List<LogCoverage>> logs = StoredBackups.coverage(source);
        for (String file : StoredBackups.list(source)) {
            String name = new File(file).getName();
            try {
                BackupInfo info = StoredBackups.describe(file);
                System.out.println(
                        name + ": " + info.summary() + (info.lineage().isEmpty() ? "" : "; " + info.lineage()));
            } catch (SQLException e) {
                System.out.println(name + ": " + ErrorFormatter.of(e));
                damaged++;
            }
            logs.getOrDefault(file, List.of()).forEach(RestoreCommand::print);
        }
        if (damaged > 0) {
            throw new CliException("not all backups in " + source + " are readable; take a new one with --full");
        }
        if (logs.values().stream()
                .flatMap(List::stream)
                .anyMatch(log -> !log.problem().isEmpty())) {
            throw new CliException(
                    "files of the log in " + source + " are missing; the times after a later backup are not affected");
        }
    }

    private static void print(LogCoverage log) {
        Instant until = log.until().truncatedTo(ChronoUnit.SECONDS);
        if (!log.run().isEmpty()) {
            System.out.println("  " + log.run());
        }
        if (log.files() > 0) {
            System.out.printf(
                    Locale.ROOT,
                    "  each second up to %s, from %,d %s of changes%n",
                    until,
                    log.files(),
                    log.files() == 1 ? "file" : "files");
        }
        if (!log.problem().isEmpty()) {
            System.out.println("  gap: " + log.problem());
        } else if (log.gapUntil() != null) {
            System.out.println(
                    "  gap: no log from " + until + " to " + log.gapUntil().truncatedTo(ChronoUnit.SECONDS));
        }
    }

    private void discard() throws SQLException {
        String target = NodeAddresses.isUrl(url)
                ? url
                : target(StoredBackups.describe(StoredBackups.list(source).get(0))
                        .database());
        System.out.println(
                DatabaseRestores.discard(target, connections.login())
                        ? "The unfinished restore is removed."
                        : "The database has no unfinished restore.");
    }

    private String restore(ProgressBar bar) throws SQLException {
        int threadCount = threads.count();
        try (VerifiedBackup backup = at != null && StoredBackups.isPosition(at.strip())
                ? StoredBackups.verifyPosition(source, at.strip(), bar)
                : StoredBackups.verify(source, at == null ? null : time(at), bar)) {
            if (verify) {
                return "Verified " + backup.describe() + ".";
            }
            String target = target(backup.info().database());
            String name = replace
                    ? DatabaseRestores.replace(backup, target, connections.login(), threadCount, bar)
                    : DatabaseRestores.restore(backup, target, connections.login(), threadCount, bar);
            return "Restored the database " + name + " from " + backup.describe() + ".";
        }
    }

    private String target(String database) {
        if (NodeAddresses.isUrl(url)) {
            return url;
        }
        // The name comes from a file, and must not add settings to the URL.
        if (database.contains(";") || database.contains("?")) {
            throw new UsageException(
                    "the name '" + database + "' does not fit a URL: use jdbc:flotilla://HOST:PORT/NAME");
        }
        return NodeAddresses.url("restore", url) + "/" + database;
    }

    private static Instant time(String text) {
        try {
            // Java prints the name of a zone after its offset.
            return StoredBackups.time(text.replaceFirst("([Z\\d])\\[[^]]+] *$", "$1"));
        } catch (SQLException e) {
            throw new UsageException(
                    "--at wants a time such as '2027-01-31 02:00' or 2027-01-31T02:00:00Z, an age such as 10min, or a position,"
                            + " but got '" + text + "'");
        }
    }
}
