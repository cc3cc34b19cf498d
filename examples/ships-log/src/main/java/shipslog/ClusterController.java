package shipslog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * Returns the state of the cluster for the page. An application that only uses the database does not need this class.
 */
@EnableScheduling
@RestController
@RequestMapping("/api")
class ClusterController {
    private static final String READ = "SELECT text FROM entry ORDER BY id DESC LIMIT 1";
    private static final int READS = 5;
    private static final Pattern ADDRESS = Pattern.compile("[\\w.-]+:\\d+");

    /**
     * The view of one instance.
     *
     * @param address the address of its node
     * @param leader the address of the node that leads the Region of the log; null if there is none
     * @param servedBy the address of the node whose replica serves the reads of this instance
     * @param readMs the duration of a read in this instance
     */
    record Instance(int number, String address, String leader, String servedBy, double readMs) {}

    /** An instance that the script runs, or will start again. */
    record Page(int number, String url, boolean isBeingReplaced) {}

    private final JdbcClient sql;
    private final int number;
    private final Path home;
    private final List<String> urls;
    /** Known after the first read of the own replica. */
    private volatile String address;

    private volatile boolean isAnnounced;

    ClusterController(
            JdbcClient sql,
            @Value("${instance}") int number,
            @Value("${home}") String home,
            @Value("${pages}") List<String> urls) {
        this.sql = sql;
        this.number = number;
        this.home = Path.of(home);
        this.urls = urls;
    }

    /**
     * Tells the script when an old instance may end. Kubernetes asks the node itself, by HTTP. The start of the application must not
     * wait for this: while another instance is missing, this one would get no traffic.
     */
    @Scheduled(fixedDelay = 200)
    void announceReadiness() {
        if (!isAnnounced && sql.sql("SELECT FLOTILLA_READY()").query(Boolean.class).single()) {
            isAnnounced = true;
            System.out.println("Instance " + number + " is ready");
        }
    }

    @GetMapping("/pages")
    List<Page> pages() {
        return IntStream.rangeClosed(1, urls.size())
                .filter(each -> Files.exists(home.resolve(String.valueOf(each))))
                .mapToObj(each -> new Page(each, urls.get(each - 1), Files.exists(replaceRequest(each))))
                .toList();
    }

    private Path replaceRequest(int instance) {
        return home.resolve(instance + "/replace");
    }

    @GetMapping("/instance")
    Instance instance() {
        double readMs = Double.MAX_VALUE;
        for (int i = 0; i < READS; i++) {
            long begin = System.nanoTime();
            sql.sql(READ).query(String.class).optional();
            readMs = Math.min(readMs, (System.nanoTime() - begin) / 1e6);
        }
        String leader = sql.sql("SELECT leader FROM FLOTILLA.REGIONS WHERE leader IS NOT NULL ORDER BY start_key DESC LIMIT 1")
                .query(String.class)
                .optional()
                .orElse(null);
        String servedBy = servedBy(leader);
        return new Instance(number, address, leader, servedBy, readMs);
    }

    /** The plan contains the replica that served a read, unless it was the leader. */
    private String servedBy(String leader) {
        String plan = sql.sql("EXPLAIN ANALYZE " + READ).query(String.class).single();
        Matcher named = ADDRESS.matcher(plan);
        if (!named.find()) {
            return leader;
        }
        if (plan.contains("the newest versions")) {
            address = named.group();
        }
        return named.group();
    }

    /** Asks the script for a new instance in place of this one. */
    @PostMapping("/replace")
    void replace() throws IOException {
        Files.writeString(replaceRequest(number), "");
    }

    /** Ends the process without any cleanup, like {@code kill -9}. */
    @PostMapping("/kill")
    void kill() {
        Runtime.getRuntime().halt(137);
    }
}
