package org.flotilladb.server.cli.dump.syntax;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import org.flotilladb.server.cli.common.CliException;
import org.flotilladb.server.cli.common.EncodingOption;
import org.flotilladb.server.cli.transfer.format.SourceFile;

/** The database that wrote a dump. */
public enum DumpDialect {
    /** The plain format of pg_dump. */
    POSTGRESQL(
            "PostgreSQL",
            "\\APGDMP|^-- PostgreSQL database (cluster )?dump|^SET standard_conforming_strings|^COPY .* FROM stdin;"),
    /** The output of mysqldump, mariadb-dump and phpMyAdmin. */
    MYSQL(
            "MySQL",
            "^-- (MySQL|MariaDB|phpMyAdmin SQL) [dD]ump|^/\\*M?!\\d{5}|^\\) ENGINE=|^INSERT INTO `.*\\\\[n'\"\\\\]"),
    /** The output of {@code .dump} in sqlite3. */
    SQLITE("SQLite", "\\ASQLite format 3|^PRAGMA foreign_keys ?=|^(DELETE FROM|INSERT INTO) \"?sqlite_sequence");

    private final String product;

    // Pattern is immutable.
    @SuppressWarnings("ImmutableEnumChecker")
    private final Pattern signature;

    DumpDialect(String product, String signature) {
        this.product = product;
        this.signature = Pattern.compile(signature, Pattern.MULTILINE);
    }

    /** Returns the dialect that a user means by a name. */
    public static Optional<DumpDialect> named(String name) {
        return switch (name.toLowerCase(Locale.ROOT)) {
            case "postgresql", "postgres", "pg" -> Optional.of(POSTGRESQL);
            case "mysql", "mariadb" -> Optional.of(MYSQL);
            case "sqlite", "sqlite3" -> Optional.of(SQLITE);
            default -> Optional.empty();
        };
    }

    /** Returns the dialect whose signature comes first in the start of a file. A later one may be part of a value. */
    public static Optional<DumpDialect> recognize(String start) {
        String text = start.startsWith("\uFEFF") ? start.substring(1) : start;
        DumpDialect found = null;
        int foundAt = Integer.MAX_VALUE;
        for (DumpDialect dialect : values()) {
            var matcher = dialect.signature.matcher(text);
            if (matcher.find() && matcher.start() < foundAt) {
                found = dialect;
                foundAt = matcher.start();
            }
        }
        return Optional.ofNullable(found);
    }

    /** Rejects a file that is not SQL of this dialect. */
    void check(SourceFile file) throws IOException {
        String name = file.name();
        String start = new String(file.head().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
        if (start.startsWith("PGDMP") || start.startsWith("toc.dat")) {
            throw new CliException(name + " is an archive of pg_dump; convert it with: pg_restore -f dump.sql " + name);
        }
        if (start.startsWith("SQLite format 3")) {
            throw new CliException(name + " is a database of SQLite; dump it with: sqlite3 " + name + " .dump");
        }
        if (start.indexOf(0) == 0 || start.indexOf(0) == 1) {
            throw new CliException(name + " is not in UTF-8; " + EncodingOption.ADVICE);
        }
        DumpDialect found = recognize(start).orElse(this);
        // Some tools write the names of SQLite in backticks, as MySQL does.
        if (found != this && !(this == SQLITE && start.contains("BEGIN TRANSACTION"))) {
            throw new CliException(found.advice(name));
        }
    }

    /** The advice for a dump of this dialect that was given without the option, or with another dialect. */
    public String advice(String source) {
        return source + " looks like a dump of " + product + "; load it with --dialect "
                + name().toLowerCase(Locale.ROOT);
    }
}
