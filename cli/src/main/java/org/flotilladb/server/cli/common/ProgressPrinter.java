package org.flotilladb.server.cli.common;

import java.io.PrintStream;
import java.util.function.LongSupplier;

/** Prints the progress of long statements, a line every few seconds. Short statements print nothing. Used by one thread. */
public final class ProgressPrinter {

    static final long INTERVAL_NS = 3_000_000_000L;

    private final PrintStream out;
    private final LongSupplier nanoTime;
    private long printedNs;

    public ProgressPrinter(PrintStream out, LongSupplier nanoTime) {
        this.out = out;
        this.nanoTime = nanoTime;
        this.printedNs = nanoTime.getAsLong();
    }

    /** Begins the silent interval of the next statement. */
    public void restart() {
        printedNs = nanoTime.getAsLong();
    }

    public void print(String text) {
        long nowNs = nanoTime.getAsLong();
        if (nowNs - printedNs >= INTERVAL_NS) {
            printedNs = nowNs;
            out.println(text);
        }
    }
}
