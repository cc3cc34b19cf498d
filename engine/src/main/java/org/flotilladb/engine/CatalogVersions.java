package org.flotilladb.engine;

/** Tells a caller that has read definitions whether they still hold, without a request. {@code Connection.unwrap} returns it. */
public interface CatalogVersions {
    /** That of the catalog on which the last statement was prepared or has run. DDL raises it, except that of local temporary tables. 0 if a node does not tell. */
    long catalogVersion();
}
