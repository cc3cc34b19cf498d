package org.flotilladb.server.cli.transfer.format;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** One pass over the rows of a file. Used by one thread at a time. */
public interface RowSource extends Closeable {

    /** Returns the next row that is not empty, or null at the end. Throws if the rest cannot be split into rows. */
    SourceRow next() throws IOException;

    /** The names of the columns; null for a column without a name. In JSON, each row may add names. */
    List<String> names();

    /** Describes how the values that were read so far differ from the text of the file. */
    List<String> notes();
}
