package org.flotilladb.engine.internal.feature.backup;

import java.util.Arrays;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.engine.internal.catalog.DatabaseDirectory;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;

/**
 * Keeps the settings of the Placement Driver in a key of the database, so that its backups bring them to a new cluster. Settings that grant
 * a right are not among them, because others may be able to write to the place. Stateless.
 */
final class SavedSettings {
    private SavedSettings() {}

    static void save(BackupSource source) {
        OriginalName.followDirectory(source);
        KeySpace keySpace = source.transactions().keySpace();
        RowWriter out = new RowWriter();
        out.number(keySpace.isCluster() ? 0 : 1);
        keySpace.clusterAdmin()
                .chosenPlacement()
                .forEach((name, value) -> List.of(name, value).forEach(out::text));
        byte[] key = CatalogKeys.savedSettings(source.id());
        byte[] settings = out.toBytes();
        source.transactions().run(transaction -> {
            if (!Arrays.equals(transaction.get(key), settings)) {
                transaction.makesRoom();
                transaction.put(key, settings);
            }
            return 0;
        });
    }

    /** A cluster with other databases has its own settings, and those of a directory do not suit a cluster. */
    static void apply(BackupSource restored, BackupListener listener) {
        KeySpace keySpace = restored.transactions().keySpace();
        byte[] stored = restored.transactions().read(reader -> reader.get(CatalogKeys.savedSettings(restored.id())));
        RowReader in = stored == null ? null : new RowReader(stored);
        if (in == null
                || (in.number() == 0) != keySpace.isCluster()
                || !new DatabaseDirectory(keySpace).names().isEmpty()) {
            return;
        }
        for (Set<String> chosen = keySpace.clusterAdmin().chosenPlacement().keySet(); in.position() < stored.length; ) {
            String name = in.text();
            String value = in.text();
            try {
                if (!chosen.contains(name)) {
                    keySpace.clusterAdmin().setPlacement(name, value);
                }
            } catch (KeySpaceException e) {
                listener.note("The setting " + name + "=" + value + " is not restored: " + e.getMessage());
            }
        }
    }
}
