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
import org.flotilladb.engine.internal.feature.backup.file.RunMark;
import org.flotilladb.engine.internal.feature.backup.place.DirectoryPlace;
import org.flotilladb.engine.keyspace.KeyTransaction;

/**
 * What a database knows about its descent and its rights to places. See "Runs" in docs/internals/backup-format.md.
 *
 * @param predatesIdentities whether an earlier release has created the database, so that backups without a lineage may be its own
 * @param home the directory of a {@code file:} database, or an empty text
 * @param claim the mark with which the run begins, until the database has tried to write it
 * @param granted the place that an administrator has handed to the database, until it has taken it over; or an empty text
 */
public record DatabaseIdentity(Lineage lineage, boolean predatesIdentities, String home, Claim claim, String granted) {
    private static final int FORMAT = 1;

    /**
     * @param place empty if there is no claim
     * @param mark null if commit eea2778a has restored the database
     * @param replacedRun whose right to write the run takes over. With 0, the run must begin at the very end of the database
     */
    record Claim(String place, RunMark mark, long replacedRun) {
        static final Claim NONE = new Claim("", null, 0);
    }

    static DatabaseIdentity restoredFrom(BackupFile file, RestoreTarget target) {
        Lineage lineage =
                new Lineage(draw(), 0, file.path().name(), file.header().id());
        return new DatabaseIdentity(lineage, false, target.keySpace().directory(), Claim.NONE, "");
    }

    public static boolean isRestored(KeyTransaction reader, long database) {
        return !of(reader.get(CatalogKeys.identity(database)))
                .lineage
                .originName()
                .isEmpty();
    }

    public static long draw() {
        return new SecureRandom().nextLong() | Long.MIN_VALUE;
    }

    long id() {
        return lineage.identity();
    }

    /** Separates a copy of a data directory from its original. */
    DatabaseIdentity ofTwin() {
        return new DatabaseIdentity(
                new Lineage(draw(), lineage.serial(), lineage.originName(), lineage.originId()),
                false,
                home,
                Claim.NONE,
                "");
    }

    DatabaseIdentity withNextSerial() {
        Lineage next = new Lineage(id(), lineage.serial() + 1, lineage.originName(), lineage.originId());
        return new DatabaseIdentity(next, predatesIdentities, home, claim, granted);
    }

    DatabaseIdentity withRights(Claim nextClaim, String grantedPlace) {
        return new DatabaseIdentity(lineage, predatesIdentities, home, nextClaim, grantedPlace);
    }

    /** Follows a directory that was moved, and notices one that was copied. */
    DatabaseIdentity at(String directory) {
        DatabaseIdentity moved = new DatabaseIdentity(lineage, predatesIdentities, directory, claim, granted);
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
        out.text(claim.place);
        out.text(granted);
        if (claim.mark != null) {
            out.text(claim.mark.name());
            out.number(claim.replacedRun);
        }
        return out.toBytes();
    }

    /** Draws an identity if the database has none yet. */
    static DatabaseIdentity of(byte[] stored) {
        RowReader in = stored == null ? null : new RowReader(stored);
        if (in == null || in.number() != FORMAT) {
            return new DatabaseIdentity(new Lineage(draw(), 0, "", 0), stored == null, "", Claim.NONE, "");
        }
        Lineage lineage = new Lineage(in.number(), in.number(), in.text(), in.number());
        boolean predatesIdentities = in.number() != 0;
        String home = in.text();
        String claimed = in.text();
        String granted = in.text();
        Claim claim = in.position() < stored.length
                ? new Claim(claimed, RunMark.of(in.text()), in.number())
                : new Claim(claimed, null, 0);
        return new DatabaseIdentity(lineage, predatesIdentities, home, claim, granted);
    }
}
