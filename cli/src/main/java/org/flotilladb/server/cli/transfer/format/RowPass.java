package org.flotilladb.server.cli.transfer.format;

import java.io.Closeable;
import java.io.IOException;

/** One pass over rows. Used by one thread at a time. */
public interface RowPass extends Closeable {
    /** Returns the next row that is not empty, or null at the end. Throws if the rest cannot be split into rows. */
    SourceRow next() throws IOException;
}
