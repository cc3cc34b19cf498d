package org.flotilladb.server.cli.transfer.format;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.flotilladb.server.cli.common.CliException;

/** One pass over the rows of a file. Used by one thread at a time. */
public interface RowSource extends Closeable {

    /** Returns the next row that is not empty, or null at the end. Throws if the rest cannot be split into rows. */
    SourceRow next() throws IOException;

    /** The names of the columns; null for a column without a name. In JSON, each row may add names. */
    List<String> names();

    /** Describes how the values that were read so far differ from the text of the file. */
    List<String> notes();

    /** @param header null if the line is missing */
    static List<String> namesOf(SourceRow header, long line) {
        if (header == null || CsvLayout.used(header) == 0) {
            throw new CliException("line " + line + " has no names of columns; choose the header with --header-line");
        }
        return Arrays.stream(header.values())
                .map(name -> name == null || name.isBlank() ? null : name.strip())
                .toList();
    }
}
