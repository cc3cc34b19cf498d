import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.SplittableRandom;
import java.util.TreeMap;

/** Prints the processor time of a fixed task in milliseconds, every five seconds. Like a test, it allocates and follows pointers. */
class Calibration {
    public static void main(String[] arguments) throws InterruptedException {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        while (true) {
            long beginNs = threads.getCurrentThreadCpuTime();
            SplittableRandom random = new SplittableRandom(1);
            TreeMap<String, Integer> counts = new TreeMap<>();
            for (int i = 0; i < 40_000; i++) {
                counts.merge("key " + random.nextInt(20_000), 1, Integer::sum);
            }
            System.out.println((threads.getCurrentThreadCpuTime() - beginNs) / 1e6);
            Thread.sleep(5000);
        }
    }
}
