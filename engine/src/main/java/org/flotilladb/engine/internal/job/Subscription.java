package org.flotilladb.engine.internal.job;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.flotilladb.engine.keyspace.KeyCursor;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * How far the consumers of a name have handled the changes, and which of them has the turn, as the key space stores it. Immutable.
 *
 * @param tables their names in a fixed order; empty for all
 * @param consumer empty if there is none
 * @param claimedTs when that consumer has last renewed its claim
 * @param error its last one; empty after a success
 */
public record Subscription(String name, String tables, long positionTs, String consumer, long claimedTs, String error) {
    private static final int FORMAT = 1;

    /** The position of a consumer that may have missed anything. The changes after it begin with a RESET. */
    public static final long UNKNOWN_TS = 1;

    /** Timestamps measure the claim, so that no process needs to watch it. Two consumers at once only repeat changes. */
    public boolean isClaimed(long nowTs) {
        return !consumer.isEmpty() && KeyHistory.timeMs(nowTs - claimedTs) < JobRegistry.LEASE_NS / 1_000_000;
    }

    public long lagMs(long nowTs) {
        return positionTs == UNKNOWN_TS ? 0 : Math.max(0, KeyHistory.timeMs(nowTs - positionTs));
    }

    public boolean isLost(long oldestTs) {
        return positionTs != UNKNOWN_TS && positionTs < oldestTs;
    }

    /** Also on a full disk, where the subscription holds the history. */
    public void store(KeyTransaction transaction, long database) {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.text(name);
        out.text(tables);
        out.number(positionTs);
        out.text(consumer);
        out.number(claimedTs);
        out.text(error);
        transaction.makesRoom();
        transaction.put(CatalogKeys.subscription(database, name), out.toBytes());
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    public static Subscription of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? null
                : new Subscription(in.text(), in.text(), in.number(), in.text(), in.number(), in.text());
    }

    /** In the order of their names. */
    public static List<Subscription> all(KeyTransaction reader, long database) {
        byte[] prefix = CatalogKeys.subscriptions(database);
        List<Subscription> all = new ArrayList<>();
        for (KeyCursor cursor = reader.scan(prefix, KeyBytes.after(prefix), false, 0); cursor.next(); ) {
            Subscription subscription = of(cursor.value());
            if (subscription != null) {
                all.add(subscription);
            }
        }
        return all;
    }
}
