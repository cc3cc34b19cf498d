package org.flotilladb.server.cli.transfer.format;

import java.util.Arrays;
import java.util.List;
import org.flotilladb.server.cli.common.CliException;

/** A pass over the rows of a file, in their order. */
public interface RowSource extends RowPass {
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
