package org.flotilladb.engine.internal.feature.admin;

import static org.flotilladb.engine.internal.feature.admin.ClusterTable.column;

import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.flotilladb.engine.SqlCounters.StatementKind;
import org.flotilladb.engine.internal.activity.ActivityQuestion;
import org.flotilladb.engine.internal.activity.ActivityQuestion.Topic;
import org.flotilladb.engine.internal.activity.DatabaseActivity;
import org.flotilladb.engine.internal.activity.InstanceReport;
import org.flotilladb.engine.internal.activity.InstanceReport.SessionLine;
import org.flotilladb.engine.internal.activity.InstanceReport.StatementLine;
import org.flotilladb.engine.internal.activity.StatementTotals;
import org.flotilladb.engine.internal.activity.StatementUsage.UsageKey;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.LockedKeys;
import org.flotilladb.engine.keyspace.InstanceChannel.LockWaiter;
import org.h2.engine.SessionLocal;
import org.h2.table.Column;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueBigint;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;
import org.h2.value.ValueNumeric;
import org.h2.value.ValueVarchar;

/** The columns and rows of the tables {@code INSTANCES}, {@code SESSIONS}, {@code LOCKS} and {@code STATEMENTS}. */
final class ActivityRows {
    private static final TypeInfo TEXT = TypeInfo.TYPE_VARCHAR;
    private static final TypeInfo NUMBER = TypeInfo.TYPE_BIGINT;
    private static final TypeInfo FRACTION = TypeInfo.getTypeInfo(Value.NUMERIC, 22, 3, null);
    private static final TypeInfo IDS = TypeInfo.getTypeInfo(Value.ARRAY, -1, 0, NUMBER);

    private ActivityRows() {}

    static ActivityQuestion question(SessionLocal session, Topic topic, long subject) {
        return new ActivityQuestion(
                topic, session.getUser().getName(), session.getUser().isAdmin(), subject);
    }

    static DatabaseActivity activity(SessionLocal session) {
        return CatalogMirror.of(session).owner().activity();
    }

    static Column[] instanceColumns() {
        return new Column[] {
            column("INSTANCE", TEXT),
            column("NODE", TEXT),
            column("ANSWERS", TypeInfo.TYPE_BOOLEAN),
            column("SESSIONS", NUMBER),
            column("CALLS", NUMBER),
            column("TOTAL_MS", FRACTION),
            column("CONFLICTS", NUMBER)
        };
    }

    static Iterator<Value[]> instances(SessionLocal session) {
        return activity(session).ask(question(session, Topic.TOTALS, 0)).stream()
                .map(report -> {
                    StatementTotals totals = report.totals();
                    return totals == null
                            ? row(report.name(), null, false, null, null, null, null)
                            : row(
                                    report.name(),
                                    report.node(),
                                    true,
                                    report.sessionCount(),
                                    totals.calls(),
                                    ms(totals.totalNs()),
                                    totals.conflicts());
                })
                .iterator();
    }

    static Column[] sessionColumns() {
        return new Column[] {
            column("SESSION_ID", NUMBER),
            column("INSTANCE", TEXT),
            column("NODE", TEXT),
            column("USER_NAME", TEXT),
            column("STATE", TEXT),
            column("STATEMENT", TEXT),
            column("STATEMENT_MS", NUMBER),
            column("TRANSACTION_MS", NUMBER),
            column("BLOCKED_BY", NUMBER),
            column("IS_CURRENT", TypeInfo.TYPE_BOOLEAN)
        };
    }

    static Iterator<Value[]> sessions(SessionLocal session) {
        ActivityQuestion question = question(session, Topic.SESSIONS, 0);
        Map<Long, Long> holders = new HashMap<>();
        activity(session).lockWaits().forEach(wait -> holders.put(wait.waiterTs(), wait.holderTs()));
        List<InstanceReport> reports = activity(session).ask(question);
        Map<Long, SessionLine> byStart = byStart(reports);
        long own = CatalogMirror.of(session).state(session).sessionId();
        List<Value[]> rows = new ArrayList<>();
        for (InstanceReport report : reports) {
            if (report.totals() == null) {
                rows.add(row(null, report.name(), null, null, "NO ANSWER", null, null, null, null, false));
            }
            for (SessionLine line : report.sessions()) {
                Long holderTs = holders.get(line.startTs());
                SessionLine holder = byStart.get(holderTs);
                String state = line.statementMs() >= 0
                        ? (holderTs == null ? "RUNNING" : "WAITING")
                        : line.transactionMs() >= 0 ? "IDLE IN TRANSACTION" : "IDLE";
                if (question.shows(line.user())) {
                    rows.add(row(
                            line.id(),
                            line.client(),
                            report.node(),
                            line.user(),
                            state,
                            line.statement(),
                            line.statementMs(),
                            line.transactionMs(),
                            holder == null ? null : holder.id(),
                            line.id() == own));
                }
            }
        }
        return rows.iterator();
    }

    private static Map<Long, SessionLine> byStart(List<InstanceReport> reports) {
        Map<Long, SessionLine> lines = new HashMap<>();
        reports.forEach(report -> report.sessions().forEach(line -> lines.put(line.startTs(), line)));
        lines.remove(0L);
        return lines;
    }

    static Column[] lockColumns() {
        return new Column[] {
            column("TABLE_NAME", TEXT),
            column("LOCKED_KEY", TEXT),
            column("HOLDER", NUMBER),
            column("TRANSACTION_MS", NUMBER),
            column("WAITERS", IDS)
        };
    }

    /** The Stores know the waits exactly. The locks without waiters come from the sessions, so no Store has to list its keys. */
    static Iterator<Value[]> locks(SessionLocal session) {
        record HeldKey(ByteBuffer key, long holderTs) {}
        ActivityQuestion question = question(session, Topic.LOCKS, 0);
        List<LockWaiter> waits = activity(session).lockWaits();
        Map<Long, SessionLine> byStart = byStart(activity(session).ask(question));
        Predicate<Long> isShown = startTs -> question.seesAll()
                || (byStart.containsKey(startTs)
                        && question.shows(byStart.get(startTs).user()));
        Map<HeldKey, Set<Long>> locks = new LinkedHashMap<>();
        for (LockWaiter wait : waits) {
            if (isShown.test(wait.waiterTs()) || isShown.test(wait.holderTs())) {
                locks.computeIfAbsent(
                                new HeldKey(ByteBuffer.wrap(wait.key()), wait.holderTs()),
                                held -> new LinkedHashSet<>())
                        .add(wait.waiterTs());
            }
        }
        List<SessionLine> holders = byStart.values().stream()
                .filter(line -> question.shows(line.user()))
                .toList();
        holders.forEach(line -> line.locks()
                .forEach(key -> locks.putIfAbsent(new HeldKey(ByteBuffer.wrap(key), line.startTs()), Set.of())));
        Iterator<LockedKeys.KeyText> texts = new LockedKeys(session)
                .describe(locks.keySet().stream().map(held -> held.key.array()).toList())
                .iterator();
        List<Value[]> rows = new ArrayList<>();
        locks.forEach((held, waiters) -> {
            LockedKeys.KeyText text = texts.next();
            SessionLine holder = byStart.get(held.holderTs);
            Value[] ids = waiters.stream()
                    .map(byStart::get)
                    .map(line -> value(line == null ? null : line.id()))
                    .toArray(Value[]::new);
            rows.add(row(
                    text.table(),
                    text.key(),
                    holder == null ? null : holder.id(),
                    holder == null ? null : holder.transactionMs(),
                    ValueArray.get(NUMBER, ids, session)));
        });
        holders.stream()
                .filter(line -> line.lockCount() > line.locks().size())
                .forEach(line -> rows.add(row(
                        null,
                        "(" + (line.lockCount() - line.locks().size()) + " more keys)",
                        line.id(),
                        line.transactionMs(),
                        ValueArray.get(NUMBER, new Value[0], session))));
        return rows.iterator();
    }

    static Column[] statementColumns() {
        return new Column[] {
            column("STATEMENT", TEXT),
            column("KIND", TEXT),
            column("USER_NAME", TEXT),
            column("CALLS", NUMBER),
            column("TOTAL_MS", FRACTION),
            column("MEAN_MS", FRACTION),
            column("MAX_MS", FRACTION),
            column("ROW_COUNT", NUMBER),
            column("REQUESTS", NUMBER),
            column("LOCAL_SHARE", FRACTION),
            column("ERRORS", NUMBER),
            column("CONFLICTS", NUMBER),
            column("PLAN", TEXT)
        };
    }

    static Iterator<Value[]> statements(SessionLocal session) {
        Map<UsageKey, StatementLine> merged = new HashMap<>();
        for (InstanceReport report : activity(session).ask(question(session, Topic.STATEMENTS, 0))) {
            report.statements()
                    .forEach(line -> merged.merge(
                            line.key(),
                            line,
                            (one, other) -> new StatementLine(
                                    one.key(),
                                    one.totals().plus(other.totals()),
                                    (one.totals().maxNs() > other.totals().maxNs() ? one : other).plan())));
        }
        return merged.values().stream()
                .sorted(Comparator.comparingLong(line -> -line.totals().totalNs()))
                .map(line -> {
                    StatementTotals totals = line.totals();
                    long calls = Math.max(1, totals.calls());
                    return row(
                            line.key().text(),
                            line.key().kind().name(),
                            line.key().user(),
                            totals.calls(),
                            ms(totals.totalNs()),
                            ms(totals.totalNs() / calls),
                            ms(totals.maxNs()),
                            totals.rows(),
                            totals.requests(),
                            line.key().kind() == StatementKind.QUERY
                                    ? BigDecimal.valueOf(1000 * totals.localCalls() / calls, 3)
                                    : null,
                            totals.errors(),
                            totals.conflicts(),
                            line.plan());
                })
                .iterator();
    }

    private static BigDecimal ms(long ns) {
        return BigDecimal.valueOf(ns / 1000, 3);
    }

    static Value[] row(Object... values) {
        return Arrays.stream(values).map(ActivityRows::value).toArray(Value[]::new);
    }

    /** An empty text and a negative number mean that there is none. */
    private static Value value(Object value) {
        return switch (value) {
            case String text when !text.isEmpty() -> ValueVarchar.get(text);
            case Long number when number >= 0 -> ValueBigint.get(number);
            case BigDecimal fraction -> ValueNumeric.get(fraction);
            case Boolean flag -> ValueBoolean.get(flag);
            case Value given -> given;
            case null, default -> ValueNull.INSTANCE;
        };
    }
}
