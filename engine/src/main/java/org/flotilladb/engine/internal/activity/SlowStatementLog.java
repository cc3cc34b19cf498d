package org.flotilladb.engine.internal.activity;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.flotilladb.engine.SqlCounters.SqlEvent;
import org.flotilladb.engine.keyspace.StatementWaits.RequestKind;
import org.h2.command.Prepared;
import org.h2.expression.Parameter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the slow statements of a session to the log, one line for each. */
public record SlowStatementLog(long thresholdNs, boolean showsValues) {
    private static final Logger LOG = LoggerFactory.getLogger("org.flotilladb.slow");
    private static final String THRESHOLD = "SLOW_STATEMENT_MS";
    private static final String VALUES = "SLOW_STATEMENT_VALUES";
    private static final long DEFAULT_MS = 1000;
    private static final int MAX_VALUE_CHARS = 200;
    private static final int MAX_VALUES = 100;

    /** A user's text must not look like another line of the log. */
    private static final Pattern BREAKS = Pattern.compile("[\\p{Cc}\\s\\u2028\\u2029]++");

    /** When the cluster stalls, all statements are slow. */
    private static final RateLimit LINES = new RateLimit(System::nanoTime);

    private static final AtomicLong OMITTED = new AtomicLong();

    /** Removes its settings, which H2 does not know, from those of a session. */
    public static SlowStatementLog take(Map<String, String> settings) {
        String threshold = settings.remove(THRESHOLD);
        long thresholdMs = threshold == null ? DEFAULT_MS : Long.parseLong(threshold);
        return new SlowStatementLog(
                thresholdMs < 0 ? Long.MAX_VALUE : TimeUnit.MILLISECONDS.toNanos(thresholdMs),
                "TRUE".equals(settings.remove(VALUES)));
    }

    boolean isSlow(long durationNs) {
        return durationNs >= thresholdNs;
    }

    void write(StatementRun run, @Nullable String sql, @Nullable Prepared executed) {
        SqlEvent.SLOW_STATEMENT.count();
        if (!LINES.tryAcquire()) {
            OMITTED.incrementAndGet();
            return;
        }
        StringBuilder line = new StringBuilder(String.format(
                Locale.ROOT,
                "A statement took %d ms: %s | session %d, user '%s', rows %d, retries %d, requests %d, which waited %d ms for reads, %d ms for locks and %d ms for the commit",
                run.durationNs() / 1_000_000,
                showsValues && sql != null
                        ? StatementShapes.shortened(sql)
                        : run.usage().key.text(),
                run.session(),
                run.usage().key.user(),
                run.rows(),
                run.retries(),
                run.waits().requests(),
                run.waitedMs(RequestKind.READ),
                run.waitedMs(RequestKind.LOCK),
                run.waitedMs(RequestKind.COMMIT)));
        append(line, "failed with ", run.sqlState());
        append(
                line,
                "not local, because ",
                run.whyRemote() == null ? "" : run.whyRemote().text());
        append(line, "parameters: ", showsValues && executed != null ? parameters(executed) : "");
        append(
                line,
                "plan: ",
                executed == null ? "" : StatementShapes.shortened(Objects.requireNonNullElse(run.usage().plan, "")));
        long omitted = OMITTED.getAndSet(0);
        append(
                line,
                "slow statements that were not logged before this one: ",
                omitted == 0 ? "" : Long.toString(omitted));
        LOG.warn("{}", BREAKS.matcher(line).replaceAll(" "));
    }

    private static void append(StringBuilder line, String label, String text) {
        if (!text.isEmpty()) {
            line.append(" | ").append(label).append(text);
        }
    }

    private static String parameters(Prepared executed) {
        List<Parameter> all = executed.getParameters();
        return all == null
                ? ""
                : all.stream()
                        .limit(MAX_VALUES)
                        .map(each -> each.getParamValue().getMemory() > 10 * MAX_VALUE_CHARS
                                ? "(large)"
                                : each.getParamValue().getTraceSQL())
                        .map(text ->
                                text.length() > MAX_VALUE_CHARS ? text.substring(0, MAX_VALUE_CHARS) + "..." : text)
                        .collect(Collectors.joining(", "));
    }
}
