package org.flotilladb.engine.internal.feature.backup;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.flotilladb.engine.backup.RestoreTarget;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.flotilladb.engine.internal.feature.backup.file.BackupFile;
import org.flotilladb.engine.internal.feature.backup.file.Lineage;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * What a database knows about its descent and its rights to places. See "Owners" in docs/internals/backup-format.md.
 *
 * @param predatesIdentities whether an earlier release has created the database, so that backups without a lineage may be its own
 * @param home the directory of a {@code file:} database, or an empty text
 * @param inherited the place from which the database was restored, until it has tried to take it over; or an empty text
 * @param granted the place that an administrator has handed to the database, until it has taken it over; or an empty text
 */
public record DatabaseIdentity(
        Lineage lineage, boolean predatesIdentities, String home, String inherited, String granted) {
    private static final int FORMAT = 1;

    /** @param hasWholeLog false if the place has later changes, which a successor would discard */
    static DatabaseIdentity restoredFrom(BackupFile file, boolean hasWholeLog, RestoreTarget target) {
        boolean inherits = hasWholeLog && file.header().database().equals(target.database());
        return new DatabaseIdentity(
                new Lineage(draw(), 0, file.path().name(), file.header().id()),
                false,
                target.keySpace().directory(),
                inherits ? file.path().place().toString() : "",
                "");
    }

    public static boolean isRestored(KeyTransaction reader, long database) {
        return !of(reader.get(CatalogKeys.identity(database)))
                .lineage
                .originName()
                .isEmpty();
    }

    private static long draw() {
        return new SecureRandom().nextLong() | Long.MIN_VALUE;
    }

    long id() {
        return lineage.identity();
    }

    /** Separates a copy of a data directory from its original. */
    DatabaseIdentity ofTwin() {
        return new DatabaseIdentity(
                new Lineage(draw(), 0, lineage.originName(), lineage.originId()), false, home, "", "");
    }

    DatabaseIdentity withNextSerial() {
        Lineage next = new Lineage(id(), lineage.serial() + 1, lineage.originName(), lineage.originId());
        return new DatabaseIdentity(next, predatesIdentities, home, inherited, granted);
    }

    DatabaseIdentity withRights(String inheritedPlace, String grantedPlace) {
        return new DatabaseIdentity(lineage, predatesIdentities, home, inheritedPlace, grantedPlace);
    }

    /** Follows a directory that was moved, and notices one that was copied. */
    DatabaseIdentity at(String directory) {
        DatabaseIdentity moved = new DatabaseIdentity(lineage, predatesIdentities, directory, inherited, granted);
        return !home.isEmpty() && !directory.isEmpty() && isHomeBeside(directory) ? moved.ofTwin() : moved;
    }

    private boolean isHomeBeside(String directory) {
        try {
            return !Files.isSameFile(Path.of(home), Path.of(directory))
                    && !new DirectoryPlace(Path.of(home)).list().isEmpty();
        } catch (IOException | InvalidPathException e) {
            // The original may belong to another user.
            return e instanceof AccessDeniedException;
        }
    }

    byte[] toBytes() {
        RowWriter out = new RowWriter();
        out.number(FORMAT);
        out.number(id());
        out.number(lineage.serial());
        out.text(lineage.originName());
        out.number(lineage.originId());
        out.number(predatesIdentities ? 1 : 0);
        out.text(home);
        out.text(inherited);
        out.text(granted);
        return out.toBytes();
    }

    /** Draws an identity if the database has none yet. */
    static DatabaseIdentity of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        return in == null || in.number() != FORMAT
                ? new DatabaseIdentity(new Lineage(draw(), 0, "", 0), stored == null, "", "", "")
                : new DatabaseIdentity(
                        new Lineage(in.number(), in.number(), in.text(), in.number()),
                        in.number() != 0,
                        in.text(),
                        in.text(),
                        in.text());
    }
}
