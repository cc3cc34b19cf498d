package org.flotilladb.driver.keyspace;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.engine.SqlScanner;
import org.flotilladb.proto.AuditRequest;
import org.flotilladb.region.client.routing.PlacementClient;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends DDL statements and grants to the audit log of a node, without their secrets. Safe for use by many threads. */
final class AuditReports {
    private static final Logger LOG = LoggerFactory.getLogger(AuditReports.class);
    private static final long WAIT_MS = 2000;
    private static final int MAX_CHARS = 4000;
    /** A password may be a number, or by mistake a name. So the word after the keyword is hidden in any form. */
    private static final Pattern HIDDEN_OR_QUOTED = Pattern.compile(
            "(?<password>\\bPASSWORD\\b) *+[^ ;]*+|(?<name>\"_*+\"|`_*+`)|'[_']*+|\\$\\$_++\\$?",
            Pattern.CASE_INSENSITIVE);

    private AuditReports() {}

    /** Waits briefly, because the process may end after its statement. A failure does not fail the statement. */
    static void send(PlacementClient cluster, String database, String user, String sql, String sqlState) {
        AuditRequest event = AuditRequest.newBuilder()
                .setDatabase(database)
                .setUser(user)
                .setStatement(withoutSecrets(sql))
                .setSqlState(sqlState)
                .build();
        try {
            cluster.audit(event).get(WAIT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.warn(
                    "No node has confirmed an entry of the audit log: user {}, database {}: {}",
                    user,
                    database,
                    event.getStatement());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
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
        String line = part.appendTail(text).toString().replaceAll("\\s+", " ").strip();
        return line.length() <= MAX_CHARS ? line : line.substring(0, MAX_CHARS) + "...";
    }
}
