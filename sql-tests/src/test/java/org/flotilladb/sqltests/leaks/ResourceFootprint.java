package org.flotilladb.sqltests.leaks;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * The resources of this process after a full garbage collection.
 *
 * @param instances the number of reachable objects of the database and its libraries, by class
 * @param openFiles the number of file descriptors; 0 if the operating system does not report it
 */
record ResourceFootprint(TreeMap<String, Long> instances, long heapBytes, int threads, long openFiles) {
    private static final Pattern HISTOGRAM_LINE = Pattern.compile("\\s*\\d+:\\s+(\\d+)\\s+(\\d+)\\s+(\\S+).*");
    private static final Pattern OWN =
            Pattern.compile("\\[*L?(org\\.flotilladb|org\\.h2|org\\.rocksdb|io\\.netty)\\..*");

    /** The number of files that RocksDB adds to open databases before it merges them. */
    private static final int MAX_TABLE_FILES = 15;

    /** The largest number of these objects in each Store: blocks of rows and entries of the Raft logs. */
    private static final Set<String> BOUNDED = Set.of(
            "org.flotilladb.proto.KeyWrite",
            "org.flotilladb.raft.Entry",
            "org.flotilladb.region.store.blocks.BlockSlot",
            "org.flotilladb.region.store.blocks.RowBlock",
            "org.flotilladb.region.store.blocks.RowBlock$Horizon",
            "org.flotilladb.region.store.blocks.RowChange",
            "org.flotilladb.region.store.mvcc.KeySpan");

    static ResourceFootprint take() {
        TreeMap<String, Long> instances = new TreeMap<>();
        long heapBytes = 0;
        for (String line : histogram().split("\n")) {
            Matcher matcher = HISTOGRAM_LINE.matcher(line);
            if (matcher.matches()) {
                heapBytes += Long.parseLong(matcher.group(2));
                if (OWN.matcher(matcher.group(3)).matches() && !BOUNDED.contains(matcher.group(3))) {
                    instances.put(matcher.group(3), Long.parseLong(matcher.group(1)));
                }
            }
        }
        return new ResourceFootprint(
                instances, heapBytes, ManagementFactory.getThreadMXBean().getThreadCount(), countOpenFiles());
    }

    /** The JVM runs a full garbage collection before it counts. */
    private static String histogram() {
        try {
            return (String) ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "gcClassHistogram",
                            new Object[] {new String[0]},
                            new String[] {String[].class.getName()});
        } catch (JMException e) {
            throw new IllegalStateException("this JVM gives no class histogram", e);
        }
    }

    private static long countOpenFiles() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system
                ? system.getOpenFileDescriptorCount()
                : 0;
    }

    /**
     * Returns the resources that have grown: classes by {@code instances} or more objects, and the heap by more than
     * {@code heapBytes}.
     */
    List<String> grownSince(ResourceFootprint before, long moreInstances, long moreHeapBytes) {
        List<String> grown = new ArrayList<>();
        instances.forEach((name, count) -> {
            long more = count - before.instances.getOrDefault(name, 0L);
            if (more >= moreInstances) {
                grown.add(more + " objects of " + name);
            }
        });
        if (heapBytes - before.heapBytes > moreHeapBytes) {
            grown.add((heapBytes - before.heapBytes) + " bytes of heap");
        }
        if (threads > before.threads) {
            grown.add((threads - before.threads) + " threads");
        }
        if (openFiles > before.openFiles + MAX_TABLE_FILES) {
            grown.add((openFiles - before.openFiles) + " open files");
        }
        return grown;
    }

    @Override
    public String toString() {
        return heapBytes + " bytes of heap, " + threads + " threads, " + openFiles + " open files";
    }
}
