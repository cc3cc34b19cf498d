package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import org.flotilladb.engine.internal.catalog.AutonomousTransactions;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.Lineage;
import org.flotilladb.engine.internal.feature.backup.file.PlaceSurvey;
import org.flotilladb.engine.internal.feature.backup.place.BackupPlace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides whether a database may write to a place, and takes the place over if it has the right. See docs/internals/backup-format.md. Thread-safe. */
final class PlaceOwnership {
    private static final Logger LOG = LoggerFactory.getLogger(PlaceOwnership.class);

    private final AutonomousTransactions transactions;
    private final byte[] key;
    private final String name;
    private final boolean isFrozen;

    /** @param isFrozen whether the key space accepts no more writes, so that the identity cannot change */
    PlaceOwnership(AutonomousTransactions transactions, long database, String name, boolean isFrozen) {
        this.transactions = transactions;
        this.key = CatalogKeys.identity(database);
        this.name = name;
        this.isFrozen = isFrozen;
    }

    DatabaseIdentity identity() {
        return change(identity -> identity);
    }

    /** The lineage for the next backup. */
    Lineage next() {
        return change(DatabaseIdentity::withNextSerial).lineage();
    }

    /** The process that takes the next backup uses the right. This one may have no access to the place. */
    void grant(BackupPlace place) {
        change(identity -> identity.withRights(identity.inherited(), place.toString()));
    }

    private DatabaseIdentity change(UnaryOperator<DatabaseIdentity> change) {
        if (isFrozen) {
            return DatabaseIdentity.of(transactions.read(reader -> reader.get(key)));
        }
        DatabaseIdentity[] result = new DatabaseIdentity[1];
        transactions.run(transaction -> {
            byte[] stored = transaction.get(key);
            result[0] = change.apply(
                    DatabaseIdentity.of(stored).at(transactions.keySpace().directory()));
            if (!Arrays.equals(stored, result[0].toBytes())) {
                transaction.makesRoom();
                transaction.put(key, result[0].toBytes());
            }
            return 0;
        });
        return result[0];
    }

    /** Returns the content of a place that belongs to this database, or to none. Throws for any other. */
    PlaceSurvey require(BackupPlace place) throws IOException, SQLException {
        // In this order, a concurrent backup of this database does not look like that of a twin.
        PlaceSurvey survey = PlaceSurvey.of(place);
        DatabaseIdentity own = identity();
        boolean isInherited = isSame(own.inherited(), place);
        boolean isGranted = isSame(own.granted(), place);
        if (!owns(own, survey)
                && ((isInherited && comesFromNewest(own, survey)) || (isGranted && !isOfNeighbor(survey)))) {
            own = survey.owner() == own.id() ? change(DatabaseIdentity::ofTwin) : own;
            survey.handTo(own.id());
            LOG.info("Took over the backups in {} for the database {}", place, name);
            survey = PlaceSurvey.of(place);
        }
        if (isInherited || isGranted) {
            // Otherwise two databases could take the place from one another for ever.
            change(now -> now.withRights(isInherited ? "" : now.inherited(), isGranted ? "" : now.granted()));
        }
        if (!owns(own, survey)) {
            throw refusal(own, survey);
        }
        return survey;
    }

    private static boolean isSame(String location, BackupPlace place) throws IOException, SQLException {
        return !location.isEmpty() && BackupPaths.place(location).isSameAs(place);
    }

    private boolean owns(DatabaseIdentity own, PlaceSurvey survey) {
        if (survey.newest() == null) {
            return true;
        }
        BackupFile.Header newest = survey.newest().header();
        if (survey.owner() == 0) {
            return own.predatesIdentities() && newest.database().equals(name);
        }
        boolean isOfTwin = newest.lineage().identity() == own.id()
                && newest.lineage().serial() > own.lineage().serial();
        return survey.owner() == own.id() && !isOfTwin;
    }

    private static boolean comesFromNewest(DatabaseIdentity own, PlaceSurvey survey) {
        return survey.newest().header().id() == own.lineage().originId();
    }

    private boolean isOfNeighbor(PlaceSurvey survey) {
        String other = survey.newest().header().database();
        return !other.equals(name)
                && new DatabaseDirectory(transactions.keySpace()).names().contains(other);
    }

    private KeySpaceException refusal(DatabaseIdentity own, PlaceSurvey survey) {
        BackupFile.Header newest = survey.newest().header();
        String reason;
        if (!newest.database().equals(name)) {
            reason = "it has the backups of the database " + newest.database() + ", not of " + name;
        } else if (survey.owner() == own.id()) {
            reason = "a copy of this database's directory, or a later state of it, has written "
                    + survey.newest().path().name();
        } else if (survey.owner() != newest.lineage().identity()) {
            reason = "another database with this name has taken it over";
        } else {
            reason = "another database with this name has written the newest backup there, "
                    + survey.newest().path().name();
        }
        return BackupErrors.refused("The database " + name + " may not write backups to " + survey.place() + ": "
                + reason
                + ". Choose another place."
                + (isOfNeighbor(survey)
                        ? ""
                        : " If the next restore should return this database instead: " + takeOverCall(survey.place())));
    }

    static String takeOverCall(BackupPlace place) {
        return "CALL FLOTILLA_TAKE_OVER_BACKUPS('" + place.toString().replace("'", "''") + "')";
    }
}
