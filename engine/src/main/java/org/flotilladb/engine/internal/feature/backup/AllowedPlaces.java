package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Collection;
import java.util.function.Supplier;
import org.flotilladb.engine.backup.ScheduleHost;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.internal.guard.FeatureGuard;
import org.flotilladb.engine.keyspace.KeySpace;
import org.h2.api.ErrorCode;

/** Keeps the schedules of a protected cluster from writing anywhere on the machines of its nodes, or with their credentials. Stateless. */
final class AllowedPlaces {
    private AllowedPlaces() {}

    /** @param named the places that the operator has named at the nodes */
    static void check(KeySpace keySpace, BackupPlace place, Supplier<Collection<String>> named)
            throws IOException, SQLException {
        if (new FeatureGuard(keySpace).allowsFiles()) {
            return;
        }
        Collection<String> allowed = named.get();
        for (String each : allowed) {
            if (BackupPaths.place(each).contains(place)) {
                return;
            }
        }
        throw new SQLException(
                "A schedule for backups to " + place + " is not allowed in this cluster: "
                        + (allowed.isEmpty() ? "" : "choose a location in " + String.join(" or ", allowed) + ", or ")
                        + "name the location at all nodes, with BACKUP_PLACES in their URL or with --backup-places.",
                "42501",
                ErrorCode.ACCESS_DENIED_TO_CLASS_1);
    }

    /** For an early error in a client. The node that writes checks its own list. */
    static Collection<String> ofAnyNode(KeySpace keySpace) {
        return keySpace.status().stream()
                .filter(row -> row.name().equals(ScheduleHost.PLACE_ROW))
                .map(KeySpace.NodeCounter::value)
                .distinct()
                .toList();
    }
}
