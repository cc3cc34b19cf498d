package org.flotilladb.engine.internal.alter;

import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.internal.codec.CatalogRow;
import org.flotilladb.engine.keyspace.KeyBytes;
import org.h2.engine.DbObject;

/**
 * A row of the catalog that keeps a release without jobs from opening a mirror while a table has a change log. Such a
 * release would go on without the table, ignore its foreign keys, and let CREATE TABLE replace it. Stateless.
 */
final class ReleaseBarrier {

    /** H2 stores no object with this id. */
    private static final int ID = 0;

    /** Does nothing, but only a release with jobs can parse it. The error of the others shows the comment. */
    private static final String SQL = "CALL /* A schema change runs as a job, which this client is too old for:"
            + " wait for its end, or upgrade the client. */ CASE WHEN FALSE THEN FLOTILLA.FLOTILLA_CANCEL_JOB(0) END";

    private ReleaseBarrier() {}

    static byte[] key(long database) {
        return new KeyBytes(CatalogKeys.catalogRows(database)).addSigned(ID).toBytes();
    }

    /** The row counts as a domain, because H2 ignores the errors of all other rows. */
    static byte[] row() {
        return CatalogRow.encode(ID, DbObject.DOMAIN, SQL);
    }
}
