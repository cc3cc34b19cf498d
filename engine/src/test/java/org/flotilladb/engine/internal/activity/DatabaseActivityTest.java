package org.flotilladb.engine.internal.activity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.engine.internal.activity.ActivityQuestion.Topic;
import org.flotilladb.engine.keyspace.InstanceChannel;
import org.junit.jupiter.api.Test;

class DatabaseActivityTest {
    private final DatabaseActivity database = new DatabaseActivity(InstanceChannel.NONE, 1, true);
    private final SessionActivity session = database.open("SA", new SlowStatementLog(Long.MAX_VALUE, false), () -> {});

    private void run(StatementUsage usage, long durationNs) {
        session.statementBegins(usage, System.nanoTime() - durationNs);
        session.statementEnded(null, null, null);
    }

    @Test
    void manyDifferentStatementsKeepTheHeavyOnesAndAllCalls() {
        StatementUsage light = session.usage(StatementKind.QUERY, "light", true);
        run(session.usage(StatementKind.QUERY, "heavy", true), TimeUnit.HOURS.toNanos(1));
        run(light, 0);
        for (int i = 0; i < 100_000; i++) {
            run(session.usage(StatementKind.QUERY, "SELECT c" + i, true), TimeUnit.MINUTES.toNanos(1));
        }
        run(light, 0);

        InstanceReport report = database.ask(new ActivityQuestion(Topic.STATEMENTS, "SA", true, 0))
                .get(0);
        assertTrue(report.statements().size() <= StatementStatistics.MAX_STATEMENTS + 1);
        assertEquals(100_003, report.totals().calls());
        assertEquals(
                2,
                report.statements().stream()
                        .filter(line ->
                                List.of("heavy", "light").contains(line.key().text()))
                        .count());
        assertEquals(report, InstanceReport.of(new InstanceChannel.InstanceReply(report.name(), report.toBytes())));
    }

    @Test
    void damagedAnswerCountsAsNone() {
        byte[] whole = database.ask(new ActivityQuestion(Topic.SESSIONS, "SA", true, 0))
                .get(0)
                .toBytes();
        for (int length = 0; length < whole.length; length++) {
            assertNull(InstanceReport.of(new InstanceChannel.InstanceReply("other", Arrays.copyOf(whole, length)))
                    .totals());
        }
    }

    @Test
    void rateLimitPermitsBurstAndThenFivePerSecond() {
        long[] nowNs = {0};
        RateLimit limit = new RateLimit(() -> nowNs[0]);
        assertEquals(20, IntStream.range(0, 100).filter(i -> limit.tryAcquire()).count());
        nowNs[0] += 1_000_000_000L;
        assertEquals(5, IntStream.range(0, 100).filter(i -> limit.tryAcquire()).count());
    }
}
