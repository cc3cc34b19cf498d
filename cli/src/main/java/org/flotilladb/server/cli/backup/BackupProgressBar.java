package org.flotilladb.server.cli.backup;

import java.io.PrintStream;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;
import org.flotilladb.server.cli.common.TerminalDetection;

/** Shows the progress as one changing line in a terminal, and as a line every few seconds in a log. Used by one thread. */
final class BackupProgressBar implements BackupListener, AutoCloseable {
    private static final long TERMINAL_INTERVAL_NS = 100_000_000L;
    private static final long LOG_INTERVAL_NS = 10_000_000_000L;
    private static final long ESTIMATE_AFTER_NS = 1_000_000_000L;
    private static final int BAR_WIDTH = 30;

    private final PrintStream out;
    private final boolean isTerminal;
    private final LongSupplier nanoTime;
    private String phase = "";
    private long phaseStartNs;
    private long printedNs;

    /** The length of the line in the terminal. */
    private int shownLength;

    BackupProgressBar(PrintStream out, boolean isTerminal, LongSupplier nanoTime) {
        this.out = out;
        this.isTerminal = isTerminal;
        this.nanoTime = nanoTime;
        this.printedNs = nanoTime.getAsLong();
    }

    static BackupProgressBar onStandardError() {
        return new BackupProgressBar(System.err, TerminalDetection.isInteractive(), System::nanoTime);
    }

    @Override
    public void progress(String newPhase, long doneKeys, long totalKeys, long doneBytes) {
        long nowNs = nanoTime.getAsLong();
        if (!newPhase.equals(phase)) {
            phase = newPhase;
            phaseStartNs = nowNs;
        }
        if (nowNs - printedNs < (isTerminal ? TERMINAL_INTERVAL_NS : LOG_INTERVAL_NS)) {
            return;
        }
        printedNs = nowNs;
        String line = line(doneKeys, totalKeys, doneBytes, nowNs - phaseStartNs);
        if (isTerminal) {
            show(line);
        } else {
            out.println(line);
        }
    }

    private String line(long doneKeys, long totalKeys, long doneBytes, long elapsedNs) {
        String size = BackupInfo.size(doneBytes);
        if (totalKeys == 0 || doneKeys > totalKeys) {
            return String.format(Locale.ROOT, "%s  %,d keys  %s", phase, doneKeys, size);
        }
        double share = (double) doneKeys / totalKeys;
        int filled = (int) (share * BAR_WIDTH);
        String bar = isTerminal ? " [" + "#".repeat(filled) + "-".repeat(BAR_WIDTH - filled) + "]" : "";
        String line = String.format(Locale.ROOT, "%s%s %3d %%  %s", phase, bar, (int) (share * 100), size);
        if (doneKeys == 0 || elapsedNs < ESTIMATE_AFTER_NS) {
            return line;
        }
        long leftSeconds = (long) Math.ceil(elapsedNs / 1e9 * (1 - share) / share);
        return String.format(Locale.ROOT, "%s  %d:%02d left", line, leftSeconds / 60, leftSeconds % 60);
    }

    private void show(String line) {
        out.print("\r" + line + " ".repeat(Math.max(0, shownLength - line.length())));
        out.flush();
        shownLength = line.length();
    }

    @Override
    public void note(String message) {
        close();
        out.println(message);
    }

    /** Erases the line, so that the result or the error follows on an empty one. */
    @Override
    public void close() {
        if (shownLength > 0) {
            show("");
            show("");
        }
    }
}
