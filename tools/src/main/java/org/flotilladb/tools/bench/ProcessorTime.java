package org.flotilladb.tools.bench;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;

/** Measures the processor time of this process and of others, in user and system mode. */
public final class ProcessorTime {

    /** Linux reports ticks of 1/100 s to every program, independently of the timer of the kernel. */
    private static final long TICK_NS = 10_000_000;

    /** Returns the processor time of other processes since their start, in nanoseconds. */
    @FunctionalInterface
    public interface Report {
        long usedNs() throws SQLException;
    }

    private final List<Long> pids;
    private final Report report;
    private final OperatingSystemMXBean self = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();

    /**
     * @param pids the ids of other running processes to include; Linux only
     * @param report the processor time that nodes report, which is included too; null for none
     */
    public ProcessorTime(List<Long> pids, Report report) throws SQLException {
        this.pids = List.copyOf(pids);
        this.report = report;
        sample();
    }

    /**
     * The processor time in nanoseconds since the start of the processes. {@code othersNs} has a resolution of 10 ms if
     * it comes from the operating system.
     */
    public record Sample(long ownNs, long othersNs) {
        Sample minus(Sample earlier) {
            return new Sample(ownNs - earlier.ownNs, othersNs - earlier.othersNs);
        }
    }

    boolean hasOthers() {
        return !pids.isEmpty() || report != null;
    }

    public Sample sample() throws SQLException {
        long others = report == null ? 0 : report.usedNs();
        for (long pid : pids) {
            others += ofProcess(pid);
        }
        return new Sample(self.getProcessCpuTime(), others);
    }

    private static long ofProcess(long pid) {
        try {
            return ticks(Files.readString(Path.of("/proc", Long.toString(pid), "stat"))) * TICK_NS;
        } catch (IOException e) {
            throw new BenchmarkException("--pids names " + pid + ", but no such process is running here", e);
        }
    }

    /**
     * Fields 14 and 15 contain the user and system time of the process. Fields 16 and 17, for its children, are
     * ignored.
     */
    static long ticks(String stat) {
        // The second field is the name of the program in parentheses. It may contain blanks and parentheses.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ");
        return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    }
}
