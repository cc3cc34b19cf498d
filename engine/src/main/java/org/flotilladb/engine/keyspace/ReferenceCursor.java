package org.flotilladb.engine.keyspace;

/** A cursor over keys whose values refer to other keys, as index entries refer to rows. */
public interface ReferenceCursor extends KeyCursor {
    /** What {@link KeyTransaction#get} would return for the key to which this position refers; null if the caller must read it. */
    byte[] referenced();
}
