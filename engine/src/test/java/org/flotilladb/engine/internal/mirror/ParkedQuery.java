package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.query;

import java.sql.SQLException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.flotilladb.base.threads.Workers;
import org.flotilladb.engine.SqlSession;

/** A query that runs on its mirror until it is closed. The database needs {@link #FUNCTION}. */
public final class ParkedQuery implements AutoCloseable {
    static final String FUNCTION = "CREATE ALIAS park FOR '" + ParkedQuery.class.getName() + ".park'";

    private static final Map<Integer, ParkedQuery> ALL = new ConcurrentHashMap<>();
    private static final AtomicInteger IDS = new AtomicInteger();

    private final int id = IDS.incrementAndGet();
    private final CompletableFuture<Void> runs = new CompletableFuture<>();
    private final CompletableFuture<Void> mayEnd = new CompletableFuture<>();
    private final CompletableFuture<String> result;

    ParkedQuery(SqlSession session) {
        ALL.put(id, this);
        result = Workers.onOwnThread("parked", () -> query(session, "CALL public.park(" + id + ")"));
        CompletableFuture.anyOf(runs, result).join();
    }

    public static int park(int id) throws SQLException {
        ParkedQuery query = ALL.get(id);
        query.runs.complete(null);
        query.mayEnd.join();
        return id;
    }

    @Override
    public void close() {
        mayEnd.complete(null);
        result.join();
        ALL.remove(id);
    }
}
