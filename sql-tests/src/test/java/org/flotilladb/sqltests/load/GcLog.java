package org.flotilladb.sqltests.load;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the heap sizes from garbage collection logs ({@code -Xlog:gc:file=...}). */
record GcLog(int peakMb, int afterCollectionMb, int limitMb) {
    private static final Pattern SIZES = Pattern.compile("(\\d+)M->(\\d+)M\\((\\d+)M\\)");

    /** Returns the options of a JVM that writes a log file for each process and prints only warnings. */
    static List<String> options(Path directory, String heap) {
        return List.of(
                "-Xmx" + heap,
                "-Xlog:gc:file=" + file(directory, "%p"),
                "-Dlogback.configurationFile=org/flotilladb/server/cli/logback-cli.xml");
    }

    private static Path file(Path directory, String pid) {
        return directory.resolve("gc-" + pid + ".log");
    }

    /** Returns the largest heap of a process, before and after a garbage collection. */
    static GcLog of(Path directory, long pid) throws IOException {
        int peak = 0;
        int after = 0;
        int limit = 0;
        for (String line : Files.readAllLines(file(directory, String.valueOf(pid)))) {
            Matcher sizes = SIZES.matcher(line);
            if (sizes.find()) {
                peak = Math.max(peak, Integer.parseInt(sizes.group(1)));
                after = Math.max(after, Integer.parseInt(sizes.group(2)));
                limit = Math.max(limit, Integer.parseInt(sizes.group(3)));
            }
        }
        return new GcLog(peak, after, limit);
    }

    @Override
    public String toString() {
        return peakMb + " MB, " + afterCollectionMb + " MB after a collection (heap of " + limitMb + " MB)";
    }
}
