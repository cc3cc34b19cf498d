package org.flotilladb.engine.internal.session;

import java.lang.ref.WeakReference;
import java.sql.ResultSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.h2.jdbc.JdbcResultSet;
import org.h2.result.ResultInterface;

/** The results of a session that read their rows on demand, with {@code LAZY_QUERY_EXECUTION}. Thread-safe. */
final class LazyResults implements BooleanSupplier {
    /** A result that the application has forgotten reads no more. */
    private final List<WeakReference<ResultInterface>> open = new ArrayList<>(0);

    /** @param produced may be null */
    void note(ResultSet produced) {
        if (produced instanceof JdbcResultSet result && result.getResult().isLazy()) {
            synchronized (this) {
                forgetEnded();
                open.add(new WeakReference<>(result.getResult()));
            }
        }
    }

    /** Whether one of them may still read. */
    @Override
    public synchronized boolean getAsBoolean() {
        forgetEnded();
        return !open.isEmpty();
    }

    private void forgetEnded() {
        open.removeIf(reference -> {
            ResultInterface result = reference.get();
            return result == null || result.isClosed();
        });
    }
}
