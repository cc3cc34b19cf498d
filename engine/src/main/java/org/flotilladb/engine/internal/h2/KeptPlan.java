package org.flotilladb.engine.internal.h2;

import java.lang.invoke.VarHandle;
import java.lang.ref.SoftReference;
import org.h2.command.Command;
import org.h2.engine.SessionLocal;
import org.h2.util.SmallLRUCache;

/**
 * The plan of a text that a session prepares again and again. H2 caches eight plans, and a larger cache would also keep the texts with
 * literals. Used by the thread of the session.
 */
public final class KeptPlan {
    private static final VarHandle QUERY_CACHE = H2Fields.QUERY_CACHE.handle(SessionLocal.class);

    /** Soft, because a plan holds the values of its last execution. */
    private SoftReference<Command> plan;

    /**
     * Takes the plan from H2's cache, or puts it back if H2 has dropped it. The caller drops this object when the modification number of the catalog or
     * of the session changes.
     *
     * @return whether H2 can prepare the text without parsing it
     */
    @SuppressWarnings("unchecked")
    public boolean keepCached(SessionLocal session, String sql) {
        SmallLRUCache<String, Command> cache = (SmallLRUCache<String, Command>) QUERY_CACHE.get(session);
        Command cached = cache == null ? null : cache.get(sql);
        Command kept = plan == null ? null : plan.get();
        if (cached == null && kept != null) {
            cache.put(sql, kept);
            cached = kept;
        } else if (cached != kept) {
            plan = new SoftReference<>(cached);
        }
        return cached != null && cached.canReuse();
    }
}
