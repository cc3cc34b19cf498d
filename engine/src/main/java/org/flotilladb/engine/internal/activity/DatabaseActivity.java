package org.flotilladb.engine.internal.activity;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.flotilladb.engine.internal.activity.ActivityQuestion.Topic;
import org.flotilladb.engine.internal.activity.InstanceReport.SessionLine;
import org.flotilladb.engine.internal.activity.InstanceReport.StatementLine;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.InstanceChannel;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.jspecify.annotations.Nullable;

/** The sessions and statements of one instance. It answers the questions of the other instances, and asks them. Thread-safe. */
public final class DatabaseActivity implements AutoCloseable {
    private static final long TIMEOUT_MS = 3000;

    /** An application waits for its error meanwhile. */
    private static final long OWNER_TIMEOUT_MS = 500;

    private static final int MAX_LOCKS_OF_SESSION = 1000;
    private static final int MAX_LOCKS = 20_000;

    private final InstanceChannel channel;
    private final long databaseId;

    /** Whether its statements appear in the metrics and logs of the process. */
    final boolean isCounted;

    private final long instance = ThreadLocalRandom.current().nextLong();
    private final Map<Long, SessionActivity> sessions = new ConcurrentHashMap<>();
    final StatementStatistics statistics = new StatementStatistics();

    /** The loser of a conflict asks for a transaction that has ended. */
    private final RecentCommits commits = new RecentCommits();

    /** An application with many conflicts must not flood all others with questions. */
    private final RateLimit ownerQuestions = new RateLimit(System::nanoTime);

    private @Nullable Runnable stopListening;

    public DatabaseActivity(InstanceChannel channel, long databaseId, boolean isCounted) {
        this.isCounted = isCounted;
        this.channel = channel;
        this.databaseId = databaseId;
    }

    /** The caller closes the result. */
    public SessionActivity open(String user, SlowStatementLog slowLog, Runnable cancel) {
        listen();
        while (true) {
            // Short enough to type, and exact as a number of JavaScript.
            long id = ThreadLocalRandom.current().nextLong(100_000_000_000L, 1_000_000_000_000L);
            SessionActivity session = new SessionActivity(this, id, user, slowLog, cancel);
            if (sessions.putIfAbsent(id, session) == null) {
                return session;
            }
        }
    }

    private synchronized void listen() {
        if (stopListening == null) {
            stopListening = channel.listen(
                    CatalogKeys.metadata(databaseId),
                    instance,
                    question -> answer(ActivityQuestion.of(question)).toBytes());
        }
    }

    String processName() {
        return channel.processName();
    }

    void closed(SessionActivity session) {
        sessions.remove(session.sessionId());
    }

    void committed(StatementTransaction transaction, SessionLine session) {
        commits.add(transaction.startTs(), transaction.commitTs(), session);
    }

    /** The answers of all instances, that of this one first. */
    public List<InstanceReport> ask(ActivityQuestion question) {
        return Stream.concat(Stream.of(answer(question)), askOthers(question, TIMEOUT_MS))
                .toList();
    }

    private Stream<InstanceReport> askOthers(ActivityQuestion question, long timeoutMs) {
        return channel.ask(CatalogKeys.metadata(databaseId), instance, question.toBytes(), timeoutMs).stream()
                .map(InstanceReport::of);
    }

    /** Ends the transactions of a dropped user in all instances, except that of the session which has dropped it. */
    void userDropped(String user, SessionActivity by) {
        ActivityQuestion question = ActivityQuestion.afterDropOf(user);
        sessions.values().stream()
                .filter(session -> session != by && question.shows(session.user) && session.isSubjectOf(question))
                .forEach(session -> session.obey(question));
        // The DDL statement delays its process meanwhile. An instance that answers too late still obeys.
        channel.ask(CatalogKeys.metadata(databaseId), instance, question.toBytes(), OWNER_TIMEOUT_MS);
    }

    public List<InstanceChannel.LockWaiter> lockWaits() {
        return channel.lockWaits(CatalogKeys.all(databaseId), TIMEOUT_MS);
    }

    /** The session of the transaction with this start or commit timestamp, if it is found at once. */
    public Optional<SessionLine> owner(long timestamp) {
        return ownerHere(timestamp)
                .or(() -> !ownerQuestions.tryAcquire()
                        ? Optional.empty()
                        : askOthers(new ActivityQuestion(Topic.OWNER, "", true, timestamp), OWNER_TIMEOUT_MS)
                                .flatMap(report -> report.sessions().stream())
                                .findAny());
    }

    private Optional<SessionLine> ownerHere(long timestamp) {
        return sessions.values().stream()
                .filter(session -> session.startTs() == timestamp)
                .findAny()
                .map(SessionActivity::identity)
                .or(() -> commits.sessionAt(timestamp));
    }

    private InstanceReport answer(ActivityQuestion question) {
        Topic topic = question.topic();
        List<StatementLine> statements = topic != Topic.STATEMENTS && topic != Topic.TOTALS
                ? List.of()
                : statistics.lines().stream()
                        .filter(line -> line.key().equals(StatementStatistics.OTHERS)
                                ? question.seesAll()
                                : question.shows(line.key().user()))
                        .toList();
        List<SessionActivity> shown = topic == Topic.OWNER
                ? List.of()
                : sessions.values().stream()
                        .filter(session -> question.shows(session.user))
                        .toList();
        return new InstanceReport(
                processName(),
                channel.node(),
                shown.size(),
                statements.stream().map(StatementLine::totals).reduce(StatementTotals.NONE, StatementTotals::plus),
                switch (topic) {
                    case TOTALS, STATEMENTS -> List.of();
                    case SESSIONS -> lines(0);
                    case LOCKS -> lines(MAX_LOCKS);
                    case OWNER -> ownerHere(question.subject()).stream().toList();
                    case CANCEL, TERMINATE ->
                        shown.stream()
                                .filter(session -> session.isSubjectOf(question) && session.obey(question))
                                .map(SessionActivity::identity)
                                .toList();
                },
                topic == Topic.STATEMENTS ? statements : List.of());
    }

    /** All sessions, because a user may learn which one blocks its own. */
    private List<SessionLine> lines(int maxLocks) {
        List<SessionLine> lines = new ArrayList<>();
        int left = maxLocks;
        for (SessionActivity session : sessions.values()) {
            SessionLine line = session.line(maxLocks > 0, Math.min(left, MAX_LOCKS_OF_SESSION));
            left -= line.locks().size();
            lines.add(line);
        }
        return lines;
    }

    @Override
    public synchronized void close() {
        if (stopListening != null) {
            stopListening.run();
        }
        stopListening = () -> {};
    }
}
