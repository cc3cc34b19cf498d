package org.flotilladb.server.cli.common;

import java.io.PrintStream;
import java.util.function.LongSupplier;

/** Prints the progress of long statements, a line every few seconds. Short statements print nothing. Used by one thread. */
public final class ProgressPrinter {

    static final long INTERVAL_NS = 3_000_000_000L;

    private final PrintStream out;
    private final LongSupplier nanoTime;
    private long printedNs;
    private long reportedNs;

    public ProgressPrinter(PrintStream out, LongSupplier nanoTime) {
        this.out = out;
        this.nanoTime = nanoTime;
        this.printedNs = nanoTime.getAsLong();
        this.reportedNs = printedNs;
    }

    public void print(String text) {
        long nowNs = nanoTime.getAsLong();
        if (nowNs - reportedNs >= INTERVAL_NS) {
            // Running statements report more often, so this is a new one.
            printedNs = nowNs;
        }
        reportedNs = nowNs;
        if (nowNs - printedNs >= INTERVAL_NS) {
            printedNs = nowNs;
            out.println(text);
        }
    }
}
