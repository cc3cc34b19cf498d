package org.flotilladb.server.cli.transfer.types;

import picocli.CommandLine.Option;

/** The options of {@code import} for values that have two meanings. Null: the values of the file decide. */
public final class NotationOptions {
    /** The character before the fraction of a number. */
    enum DecimalMark {
        POINT,
        COMMA
    }

    /** The order of day and month in 01/02/2024. */
    enum DateOrder {
        DMY,
        MDY
    }

    @Option(names = "--decimal", paramLabel = "MARK", description = "point (1,234.5) or comma (1.234,5).")
    DecimalMark decimalMark;

    @Option(names = "--date-order", paramLabel = "ORDER", description = "dmy (31/01/2024) or mdy (01/31/2024).")
    DateOrder dateOrder;
}
