package org.flotilladb.engine;

import org.flotilladb.engine.keyspace.KeySpace;

/** The content of a database at one moment, in the heap. Immutable. */
public interface DatabaseImage {
    /** Creates a database with this content. No session may open it before this call returns. */
    void writeTo(KeySpace keySpace, String name);
}
