package org.flotilladb.sqltests.life;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.flotilladb.base.S3Server;
import org.flotilladb.server.cli.certs.CertificateRequest;
import org.flotilladb.server.cli.certs.ClusterCertificates;

/**
 * Tells one story of {@code .ci/life}. In each chapter the seed draws something that people do, and a fault that happens meanwhile. An audit
 * ends the chapter. The seed fixes the events, and not the timing of the processes.
 */
public final class Story {
    static final String PASSWORD = "secret";

    private enum Event {
        DEPLOYMENT,
        SCALING,
        LARGE_UPDATE,
        PASSWORD,
        REVOKE,
        WRONG_DELETE,
        COPY,
        GOING_BACK,
        OLDER_VOLUMES,
        SCALING_TO_ZERO,
        TOTAL_LOSS,
        KILL,
        PAUSE,
        PARTITION,
        FULL_DISK,
        BUCKET_OUTAGE,
        UPGRADE
    }

    private static final Set<Event> DEEDS = EnumSet.range(Event.DEPLOYMENT, Event.TOTAL_LOSS);
    private static final Set<Event> FAULTS = EnumSet.range(Event.KILL, Event.BUCKET_OUTAGE);
    private static final Set<Event> WITHOUT_FAULT = EnumSet.range(Event.COPY, Event.TOTAL_LOSS);

    private final long seed;
    private final Random random;
    private final long beganNs = System.nanoTime();
    private final List<String> lines = new CopyOnWriteArrayList<>();
    private final Set<Event> happened = EnumSet.noneOf(Event.class);
    private final Map<Set<Event>, Deque<Event>> decks = new HashMap<>();
    private final Ledger ledger = new Ledger();
    private final S3Server bucket;
    private final Fleet fleet;
    private final Client admin;
    private final Audit audit;
    private final Reporter reporter;
    private final Events events;

    interface Action {
        void run() throws Exception;
    }

    private Story(Path folder, long seed) throws Exception {
        this.seed = seed;
        // Neighboring seeds would begin with the same numbers.
        this.random = new Random(new SplittableRandom(seed).nextLong());
        Machine.connectAll();
        Files.createDirectory(folder.resolve("migrations"));
        new ClusterCertificates(folder.resolve("certs"), Clock.systemUTC())
                .issue(List.of(CertificateRequest.forNode(Fleet.NAME)), 90, false);
        this.bucket = new S3Server(folder.resolve("bucket"), Machine.GATEWAY);
        Map<String, String> environment = new HashMap<>(bucket.environment());
        environment.put("FLOTILLA_BACKUP_PASSPHRASE", "harbor");
        this.fleet = new Fleet(folder, environment, ledger, this::tell);
        this.admin = new Client(folder, "SA", PASSWORD);
        this.audit = new Audit(admin, ledger);
        this.reporter = new Reporter(folder, admin, ledger);
        this.events = new Events(folder, fleet, ledger, audit, admin, reporter, this::tell);
    }

    /** Arguments: a folder; the class paths of the application with this checkout and with the baseline; seed; minutes. */
    public static void main(String[] args) throws Exception {
        Story story = new Story(Path.of(args[0]), Long.parseLong(args[3]));
        try {
            story.live(args[1], args[2], Long.parseLong(args[4]));
        } catch (Exception | AssertionError e) {
            story.tell("FAILED: " + e);
            System.out.println("\nThe story of seed " + story.seed + " has failed:\n" + String.join("\n", story.lines));
            e.printStackTrace(System.out);
            story.fleet.dumpThreads();
            System.exit(1);
        }
        System.exit(0);
    }

    static Future<Void> inBackground(Action action) {
        FutureTask<Void> task = new FutureTask<>(() -> {
            action.run();
            return null;
        });
        new Thread(task, "event").start();
        return task;
    }

    private void tell(String text) {
        String line = LocalTime.now(ZoneId.systemDefault()).truncatedTo(ChronoUnit.SECONDS) + " " + text;
        lines.add(line);
        System.out.println(line);
    }

    private void live(String newClassPath, String oldClassPath, long minutes) throws Exception {
        String settings = ";BACKUPS=" + bucket.location("shop");
        boolean upgrades = seed % 3 == 0;
        tell("seed " + seed + (upgrades ? ", beginning on the baseline" : ""));
        fleet.use(new Fleet.Release(upgrades ? oldClassPath : newClassPath, settings, 1));
        found();
        schedule();
        if (upgrades) {
            upgrade(new Fleet.Release(newClassPath, settings, 1));
        }
        while (System.nanoTime() - beganNs < TimeUnit.MINUTES.toNanos(minutes)) {
            chapter();
        }
        audit.checkConsistency();
        tell("the story of seed " + seed + " has passed, with " + happened);
    }

    private void found() throws Exception {
        fleet.add(Fleet.SIZE);
        for (int first = 1; first <= Audit.PRODUCTS; first += 10_000) {
            admin.run("INSERT INTO products SELECT x, 0, x || REPEAT(' anchor', 40) FROM SYSTEM_RANGE(" + first + ", "
                    + (first + 9999) + ")");
        }
        // Transactions then span Regions, whose leaders may be at different instances.
        admin.run(
                "CALL FLOTILLA_SPLIT('SCHEDULER_LOCK', ''); CALL FLOTILLA_SPLIT('ORDER_LINES', 1); CALL FLOTILLA_SPLIT('RUNS', RANDOM_UUID());"
                        + " CALL FLOTILLA_SPLIT('PRODUCTS', 30000)");
        reporter.start();
    }

    private void schedule() throws Exception {
        admin.run("CALL FLOTILLA_SCHEDULE_BACKUP('" + bucket.location("shop") + "', '4min', 2, '10s')");
        admin.run(
                "CALL FLOTILLA_SCHEDULE('old visits', '10s', 'DELETE FROM visits WHERE expires < CURRENT_TIMESTAMP')");
        endChapter();
    }

    private void upgrade(Fleet.Release upgraded) throws Exception {
        happened.add(Event.UPGRADE);
        tell("* " + Event.UPGRADE);
        fleet.rollOut(upgraded);
        endChapter();
    }

    /** Each kind comes once before any comes again. */
    private Event draw(Set<Event> kinds) {
        Deque<Event> deck = decks.computeIfAbsent(kinds, absent -> new ArrayDeque<>());
        if (deck.isEmpty()) {
            List<Event> shuffled = new ArrayList<>(kinds);
            Collections.shuffle(shuffled, random);
            deck.addAll(shuffled);
        }
        return deck.remove();
    }

    private void chapter() throws Exception {
        Event deed = draw(DEEDS);
        Event fault = WITHOUT_FAULT.contains(deed) ? null : draw(FAULTS);
        // A full disk shortens the history to ten seconds.
        boolean isMeanwhile = deed != Event.WRONG_DELETE || fault != Event.FULL_DISK;
        tell("* " + deed + (fault == null ? "" : (isMeanwhile ? " with " : " after ") + fault));
        Random ofDeed = new Random(random.nextLong());
        Random ofFault = new Random(random.nextLong());
        boolean isLong = deed == Event.DEPLOYMENT || deed == Event.SCALING;
        long faultAfterMs = random.nextInt(isLong ? 60_000 : deed == Event.LARGE_UPDATE ? 20_000 : 3000);
        Future<Void> harm = inBackground(() -> {
            if (fault != null) {
                Thread.sleep(faultAfterMs);
                happen(fault, ofFault);
            }
        });
        if (!isMeanwhile) {
            harm.get();
            Patience.await(
                    () -> "a longer history",
                    () -> admin.refusal("SELECT * FROM FLOTILLA_AS_OF('30s', 'SELECT 1')")
                            .isEmpty());
        }
        Thread.sleep(random.nextInt(3000));
        happen(deed, ofDeed);
        harm.get();
        happened.add(deed);
        happened.add(fault == null ? deed : fault);
        endChapter();
    }

    private void happen(Event event, Random numbers) throws Exception {
        switch (event) {
            case DEPLOYMENT -> events.deploy(numbers);
            case SCALING -> events.scale(numbers);
            case LARGE_UPDATE -> events.updateAllProducts();
            case PASSWORD -> reporter.changePassword();
            case REVOKE -> reporter.revokeForAWhile();
            case WRONG_DELETE -> events.deleteAndUndo(numbers);
            case COPY -> events.startCopy(bucket.location("shop"));
            case GOING_BACK -> events.goBack(numbers, bucket.location("shop"));
            case OLDER_VOLUMES -> events.returnToOlderVolumes(numbers, bucket.location("shop"));
            case SCALING_TO_ZERO -> events.loseAllDisks(numbers, true);
            case TOTAL_LOSS -> events.loseAllDisks(numbers, false);
            case KILL -> events.kill(numbers);
            case PAUSE -> events.pause(numbers);
            case PARTITION -> events.partition(numbers);
            case FULL_DISK -> events.fillDisk(numbers);
            case BUCKET_OUTAGE -> events.cutOffBucket(numbers, bucket.port());
            case UPGRADE -> throw new IllegalArgumentException("only the beginning of a story has an upgrade");
        }
    }

    private void endChapter() throws Exception {
        fleet.shrink();
        fleet.awaitReady();
        fleet.awaitOrdersOfAll();
        audit.compareState(fleet.release().version());
        reporter.checkLogins();
        audit.awaitWork();
        audit.awaitBackups();
        tell("all is there: " + ledger);
    }
}
