package org.flotilladb.engine.internal.catalog;

import java.util.Arrays;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.keyspace.KeyTransaction;
import org.h2.engine.DbObject;

/**
 * Rows of the catalog that keep the oldest releases from opening a mirror while a table has a change log or a layout. They would go on
 * without the table, ignore its foreign keys, and let CREATE TABLE replace it. Later releases reject only the uses of the table. Stateless.
 */
public final class ReleaseBarrier {
    /** H2 stores no object with this id. */
    private static final int ID = 0;

    /** Does nothing, but only a release with jobs can parse it. The error of the others shows the comment. */
    private static final String FOR_JOBS = "CALL /* A schema change runs as a job, which this client is too old for:"
            + " wait for its end, or upgrade the client. */ CASE WHEN FALSE THEN FLOTILLA.FLOTILLA_CANCEL_JOB(0) END";

    /** The same for the releases that have no stand-ins for tables. These include all without jobs. */
    private static final String FOR_LAYOUTS =
            "CALL /* The columns of a table were changed in a way that this client is too old for:"
                    + " upgrade the client. */ CASE WHEN FALSE THEN FLOTILLA.FLOTILLA_CANCEL(0) END";

    /**
     * Commit 537623e ignores the error of each row that does not begin with these two words. No release can parse this row, but the later
     * ones ignore it, because it has the type of a comment.
     */
    private static final String UNPARSABLE =
            "CREATE DOMAIN 'The columns of a table were changed in a way that this client is too old for:"
                    + " upgrade the client.'";

    private ReleaseBarrier() {}

    public static boolean isUnparsable(int id, int type) {
        return id == ID && type == DbObject.COMMENT;
    }

    public static byte[] key(long database) {
        return CatalogKeys.catalogRow(database, ID);
    }

    /** @param row the value of the key, or null */
    public static boolean isForLayouts(byte[] row) {
        return row != null && new CatalogRow(row).sql().equals(FOR_LAYOUTS);
    }

    /** Writes or removes the rows. The first one counts as a domain, because H2 ignores the errors of all other rows. */
    public static void write(KeyTransaction transaction, long database, boolean hasLayouts, boolean hasJob) {
        if (hasLayouts || hasJob) {
            transaction.put(key(database), CatalogRow.encode(ID, DbObject.DOMAIN, hasLayouts ? FOR_LAYOUTS : FOR_JOBS));
        } else {
            transaction.delete(key(database));
        }
        // Any other id may belong to an object, so the second row has the same one and a longer key.
        byte[] second = Arrays.copyOf(key(database), key(database).length + 1);
        if (hasLayouts) {
            transaction.put(second, CatalogRow.encode(ID, DbObject.COMMENT, UNPARSABLE));
        } else {
            transaction.delete(second);
        }
    }
}
