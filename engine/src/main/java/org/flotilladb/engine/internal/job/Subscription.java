package org.flotilladb.engine.internal.job;

import java.util.List;
import org.flotilladb.engine.ChangeOffset;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeyHistory;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * How far the consumers of a name have handled the changes, and which of them has the turn, as the key space stores it. Immutable.
 *
 * @param tables their names as the first consumer wrote them, in a fixed order; empty for all
 * @param tablesWithSchemas the same as each session understands it. Unknown without an owner
 * @param owner the user that has created it; null in a record of commit eea2778a, which knew only administrators
 * @param detail that of its {@link ChangeOffset}
 * @param consumer empty if there is none
 * @param claimedTs when that consumer has last renewed its claim
 * @param error its last one; empty after a success
 */
public record Subscription(
        String name,
        String tables,
        String tablesWithSchemas,
        String owner,
        long positionTs,
        String detail,
        String consumer,
        long claimedTs,
        String error) {
    private static final int FORMAT = 1;

    /** The position that commit eea2778a gave a consumer which may have missed anything. The changes after it begin with a RESET. */
    public static final long UNKNOWN_TS = 1;

    public ChangeOffset offset(Moments moments) {
        return new ChangeOffset(moments.position(positionTs), detail);
    }

    public Subscription at(ChangeOffset offset) {
        return new Subscription(
                name,
                tables,
                tablesWithSchemas,
                owner,
                offset.timestamp(),
                offset.detail(),
                consumer,
                claimedTs,
                error);
    }

    public Subscription claimedBy(String next, long nowTs, String message) {
        return new Subscription(name, tables, tablesWithSchemas, owner, positionTs, detail, next, nowTs, message);
    }

    public Subscription ownedBy(String user, String withSchemas) {
        return new Subscription(name, tables, withSchemas, user, positionTs, detail, consumer, claimedTs, error);
    }

    public boolean belongsTo(String user) {
        return user.equals(owner);
    }

    public String shownTables() {
        return owner == null ? tables : tablesWithSchemas;
    }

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
        if (owner != null) {
            out.text(tablesWithSchemas);
            out.text(owner);
            out.text(detail);
        }
        transaction.makesRoom();
        transaction.put(CatalogKeys.subscription(database, name), out.toBytes());
    }

    /** Returns null for a missing record, and for one in the format of a newer release. */
    public static Subscription of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        if (in == null || in.number() != FORMAT) {
            return null;
        }
        Subscription old =
                new Subscription(in.text(), in.text(), "", null, in.number(), "", in.text(), in.number(), in.text());
        return in.position() == stored.length
                ? old
                : new Subscription(
                        old.name,
                        old.tables,
                        in.text(),
                        in.text(),
                        old.positionTs,
                        in.text(),
                        old.consumer,
                        old.claimedTs,
                        old.error);
    }

    /** In the order of their names. */
    public static List<Subscription> all(KeyTransaction reader, long database) {
        return JobStore.records(reader, CatalogKeys.subscriptions(database), Subscription::of);
    }
}
