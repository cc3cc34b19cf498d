package org.flotilladb.engine.internal.feature.admin;

import static org.flotilladb.engine.internal.feature.admin.ClusterTable.column;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.flotilladb.engine.internal.catalog.Moments;
import org.flotilladb.engine.internal.job.Subscription;
import org.flotilladb.engine.internal.mirror.CatalogMirror;
import org.flotilladb.engine.internal.mirror.FlotillaDatabase;
import org.h2.engine.SessionLocal;
import org.h2.engine.User;
import org.h2.table.Column;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBigint;

/** The columns and rows of {@code FLOTILLA.SUBSCRIPTIONS}. */
final class SubscriptionRows {

    private SubscriptionRows() {}

    static Column[] columns() {
        return new Column[] {
            column("SUBSCRIPTION_NAME", TypeInfo.TYPE_VARCHAR),
            column("TABLE_NAMES", TypeInfo.TYPE_VARCHAR),
            column("STATE", TypeInfo.TYPE_VARCHAR),
            column("CONSUMER", TypeInfo.TYPE_VARCHAR),
            column("POSITION", TypeInfo.TYPE_VARCHAR),
            column("LAG_MS", TypeInfo.TYPE_BIGINT),
            column("LAST_ERROR", TypeInfo.TYPE_VARCHAR),
            column("USER_NAME", TypeInfo.TYPE_VARCHAR)
        };
    }

    static Iterator<Value[]> of(SessionLocal session) {
        FlotillaDatabase database = CatalogMirror.of(session).owner().present();
        List<Subscription> all = database.transactions().read(reader -> Subscription.all(reader, database.id()));
        if (all.isEmpty()) {
            return Collections.emptyIterator();
        }
        Moments moments = database.moments();
        long oldestTs = database.keySpace().history().limits().oldestTs();
        User user = session.getUser();
        return all.stream()
                .filter(each -> user.isAdmin() || each.belongsTo(user.getName()))
                .map(each -> row(each, moments, oldestTs))
                .iterator();
    }

    private static Value[] row(Subscription subscription, Moments moments, long oldestTs) {
        boolean isClaimed = subscription.isClaimed(moments.nowTs());
        String state = !isClaimed ? "WAITING" : subscription.error().isEmpty() ? "ACTIVE" : "FAILING";
        return new Value[] {
            JobRows.text(subscription.name()),
            JobRows.text(subscription.shownTables()),
            JobRows.text(subscription.isLost(oldestTs) ? "LOST" : state),
            JobRows.text(isClaimed ? subscription.consumer() : ""),
            JobRows.text(subscription.offset(moments).shown()),
            ValueBigint.get(subscription.lagMs(moments.nowTs())),
            JobRows.text(subscription.error()),
            JobRows.text(Objects.toString(subscription.owner(), ""))
        };
    }
}
