package org.flotilladb.driver.keyspace;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.driver.cluster.NodeReports;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.proto.AuditRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends DDL statements and grants to the audit log of a node, without their secrets. Safe for use by many threads. */
final class AuditReports {
    private static final Logger LOG = LoggerFactory.getLogger(AuditReports.class);
    private static final long WAIT_MS = 2000;
    /** A longer script becomes several entries. */
    private static final int PART_CHARS = 4000;
    /** A password may be a number, or by mistake a name. So the word after the keyword is hidden in any form. */
    private static final Pattern HIDDEN_OR_QUOTED = Pattern.compile(
            "(?<password>\\b(?:PASSWORD|IDENTIFIED +BY)\\b) *+[^ ;]*+|(?<name>\"_*+\"|`_*+`)|'[_']*+|\\$\\$_++\\$?",
            Pattern.CASE_INSENSITIVE);

    private AuditReports() {}

    /** Waits briefly, because the process may end after its statement. A failure does not fail the statement. */
    static void send(
            Function<AuditRequest, CompletableFuture<?>> log,
            String database,
            String user,
            String sql,
            String sqlState) {
        String text = withoutSecrets(sql);
        boolean confirmed = true;
        for (int from = 0; from < text.length(); from += PART_CHARS) {
            String part = text.substring(from, Math.min(text.length(), from + PART_CHARS));
            AuditRequest event = AuditRequest.newBuilder()
                    .setDatabase(database)
                    .setUser(user)
                    .setStatement(part)
                    .setSqlState(sqlState)
                    .build();
            confirmed = confirmed && isConfirmed(log.apply(event));
            if (!confirmed) {
                LOG.warn(
                        "No node has confirmed an entry of the audit log: user {}, database {}: {}",
                        user,
                        database,
                        part);
            }
        }
    }

    private static boolean isConfirmed(CompletableFuture<?> response) {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(WAIT_MS);
        return NodeReports.awaitOr(response.handle((done, failure) -> failure == null), false, deadlineNs);
    }

    /** The statement in one line, without comments, and with {@code ?} for each text literal and password. */
    static String withoutSecrets(String sql) {
        Matcher part = HIDDEN_OR_QUOTED.matcher(SqlScanner.code(sql));
        StringBuilder text = new StringBuilder();
        while (part.find()) {
            String hidden = part.group("password") == null ? "?" : part.group("password") + " ?";
            part.appendReplacement(text, "");
            text.append(part.group("name") == null ? hidden : sql.substring(part.start(), part.end()));
        }
        return part.appendTail(text).toString().replaceAll("\\s+", " ").strip();
    }
}
