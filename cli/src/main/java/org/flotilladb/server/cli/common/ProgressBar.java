package org.flotilladb.server.cli.common;

import java.io.PrintStream;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.flotilladb.engine.Progress;
import org.flotilladb.engine.backup.BackupInfo;
import org.flotilladb.engine.backup.BackupListener;

/** Shows the progress of a load, a backup or a restore as one changing line in a terminal, and as a line every few seconds in a log. Used by one thread. */
public final class ProgressBar implements BackupListener, AutoCloseable {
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

    ProgressBar(PrintStream out, boolean isTerminal, LongSupplier nanoTime) {
        this.out = out;
        this.isTerminal = isTerminal;
        this.nanoTime = nanoTime;
        this.printedNs = nanoTime.getAsLong();
    }

    public static ProgressBar onStandardError() {
        return new ProgressBar(System.err, TerminalDetection.isInteractive(), System::nanoTime);
    }

    @Override
    public void progress(String newPhase, long doneKeys, long totalKeys, long doneBytes) {
        update(
                newPhase,
                doneKeys,
                totalKeys,
                hasShare -> (hasShare ? "" : Progress.counted(doneKeys, "key", "keys") + "  ")
                        + BackupInfo.size(doneBytes));
    }

    public void rows(String newPhase, long doneRows, long totalRows) {
        update(newPhase, doneRows, totalRows, hasShare -> Progress.counted(doneRows, "row", "rows"));
    }

    /** Shows the progress of the statements that some work runs on this thread, such as CREATE INDEX. */
    public <E extends Exception> void following(Statements<E> work) throws E {
        Progress.listen(text -> update(text, 0, 0, hasShare -> ""));
        try {
            work.run();
        } finally {
            Progress.listen(null);
            close();
        }
    }

    /** Work that runs SQL statements. */
    public interface Statements<E extends Exception> {
        void run() throws E;
    }

    /** @param amount describes what is done. Its argument says whether the line also has a percentage */
    private void update(String newPhase, long done, long total, Function<Boolean, String> amount) {
        long nowNs = nanoTime.getAsLong();
        if (!newPhase.equals(phase)) {
            phase = newPhase;
            phaseStartNs = nowNs;
        }
        if (nowNs - printedNs < (isTerminal ? TERMINAL_INTERVAL_NS : LOG_INTERVAL_NS)) {
            return;
        }
        printedNs = nowNs;
        String line = line(done, total, amount, nowNs - phaseStartNs);
        if (isTerminal) {
            show(line);
        } else {
            out.println(line);
        }
    }

    private String line(long done, long total, Function<Boolean, String> amount, long elapsedNs) {
        if (total == 0 || done > total) {
            return (phase + "  " + amount.apply(false)).strip();
        }
        double share = (double) done / total;
        int filled = (int) (share * BAR_WIDTH);
        String bar = isTerminal ? " [" + "#".repeat(filled) + "-".repeat(BAR_WIDTH - filled) + "]" : "";
        String line =
                String.format(Locale.ROOT, "%s%s %3d %%  %s", phase, bar, (int) (share * 100), amount.apply(true));
        if (done == 0 || elapsedNs < ESTIMATE_AFTER_NS) {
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
