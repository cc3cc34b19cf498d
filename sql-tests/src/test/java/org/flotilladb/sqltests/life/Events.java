package org.flotilladb.sqltests.life;

import static org.flotilladb.sqltests.life.Patience.require;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What can happen to the application. Two events may run at once, each on its own thread and with its own random numbers. */
final class Events {
    /** Each can run twice, and keeps the former release working. */
    private static final List<String> MIGRATIONS = List.of(
            "ALTER TABLE orders ADD COLUMN IF NOT EXISTS note# VARCHAR(20) DEFAULT 'none' NOT NULL;",
            "CREATE INDEX IF NOT EXISTS by_amount# ON order_lines (amount, order_id);",
            "ALTER TABLE tasks ADD COLUMN IF NOT EXISTS weight# INT; ALTER TABLE tasks ALTER COLUMN weight# SET DATA TYPE VARCHAR(9);",
            "ALTER TABLE shipments ADD CONSTRAINT IF NOT EXISTS of_order# FOREIGN KEY (token) REFERENCES orders (token);",
            "ALTER TABLE visits ADD COLUMN IF NOT EXISTS page# INT; ALTER TABLE visits DROP COLUMN IF EXISTS page#;",
            "CREATE OR REPLACE VIEW customer_totals AS SELECT customer_id, COUNT(*) order_count, SUM(total) total, MAX(id) newest#"
                    + " FROM order_totals GROUP BY customer_id;");

    private final Path folder;
    private final Fleet fleet;
    private final Ledger ledger;
    private final Audit audit;
    private final Client admin;
    private final Reporter reporter;
    private final Consumer<String> narrator;

    Events(
            Path folder,
            Fleet fleet,
            Ledger ledger,
            Audit audit,
            Client admin,
            Reporter reporter,
            Consumer<String> narrator) {
        this.folder = folder;
        this.fleet = fleet;
        this.ledger = ledger;
        this.audit = audit;
        this.admin = admin;
        this.reporter = reporter;
        this.narrator = narrator;
    }

    private static void last(Random random, int minSeconds, int maxSeconds) throws InterruptedException {
        Thread.sleep(1000L * minSeconds + random.nextInt(1000 * (maxSeconds - minSeconds)));
    }

    void deploy(Random random) throws Exception {
        Fleet.Release before = fleet.release();
        int version = before.version() + 1;
        String sql = MIGRATIONS.get(random.nextInt(MIGRATIONS.size())).replace("#", "_" + version);
        narrator.accept("release " + version + " migrates: " + sql);
        Files.writeString(folder.resolve("migrations/V" + version + "__step.sql"), sql);
        fleet.rollOut(new Fleet.Release(before.classPath(), before.settings(), version));
    }

    void scale(Random random) throws Exception {
        int count = 1 + random.nextInt(2);
        for (int i = 0; i < count; i++) {
            fleet.add(1);
        }
        fleet.awaitReady();
        last(random, 1, 15);
        fleet.end(
                count == 1
                        ? List.of(fleet.take(random.nextInt(9)))
                        : List.of(fleet.take(random.nextInt(9)), fleet.take(0)),
                "TERM");
    }

    void updateAllProducts() throws Exception {
        String newer = "SELECT COUNT(*) FROM products WHERE price > " + audit.price;
        Client reader = new Client(folder, "SA", Story.PASSWORD);
        var update = Story.inBackground(
                () -> admin.run("UPDATE products SET price = price + 1 WHERE price = " + audit.price));
        while (!update.isDone()) {
            int count = Integer.parseInt(reader.value(newer));
            require(count == 0 || count == Audit.PRODUCTS, "a read has seen " + count + " rows of the large UPDATE");
            Thread.sleep(2000);
        }
        update.get();
        reader.disconnect();
        audit.price++;
    }

    /** As docs/undo.md describes it. After a failure, the DELETE may have run twice. */
    void deleteAndUndo(Random random) throws Exception {
        String before = admin.value("SELECT FLOTILLA_POSITION()");
        admin.run("DELETE FROM shipments");
        last(random, 1, 15);
        for (String time : admin.column("SELECT DISTINCT DATEADD(MILLISECOND, -1, COMMITTED) FROM FLOTILLA_CHANGES('"
                + before + "', FLOTILLA_POSITION(), 'shipments') WHERE KIND = 'DELETE'")) {
            admin.run("INSERT INTO shipments SELECT * FROM FLOTILLA_AS_OF('" + time + "', 'SELECT * FROM shipments')"
                    + " WHERE id NOT IN (SELECT id FROM shipments)");
        }
    }

    void kill(Random random) throws Exception {
        Fleet.Instance victim = fleet.take(random.nextInt(9));
        if (random.nextBoolean()) {
            fleet.end(List.of(victim), "KILL");
            fleet.add(1);
        } else {
            narrator.accept(victim + " is killed, and starts again with its directory");
            victim.killAndRestart();
            victim.giveBack();
        }
    }

    private interface Switch {
        void set(Fleet.Instance victim, boolean isHarmed) throws Exception;
    }

    private void harm(Random random, String what, Switch fault) throws Exception {
        Fleet.Instance victim = fleet.take(random.nextInt(9));
        narrator.accept(victim + " " + what);
        fault.set(victim, true);
        last(random, 3, 35);
        fault.set(victim, false);
        narrator.accept(victim + " is well again");
        victim.giveBack();
    }

    void pause(Random random) throws Exception {
        harm(random, "is paused", (victim, isHarmed) -> victim.signal(isHarmed ? "STOP" : "CONT"));
    }

    void partition(Random random) throws Exception {
        harm(random, "is cut off", (victim, isHarmed) -> victim.machine.setLinked(!isHarmed));
    }

    void fillDisk(Random random) throws Exception {
        harm(random, "has a full disk", (victim, isHarmed) -> victim.machine.setFull(isHarmed));
    }

    void cutOffBucket(Random random, int port) throws Exception {
        Machine.run("iptables -A INPUT -i hub -p tcp --dport $1 -j DROP", port);
        last(random, 15, 45);
        fleet.awaitOrdersOfAll();
        Machine.run("iptables -F INPUT");
    }

    /** @param isOrderly whether the instances may store a last backup. Otherwise they are killed */
    void loseAllDisks(Random random, boolean isOrderly) throws Exception {
        // What the administrator has done is then older than a loss may be.
        last(random, 15, 25);
        reporter.pause.lock();
        try {
            fleet.end(fleet.takeAll(), isOrderly ? "TERM" : "KILL");
            long lostNs = fleet.signalledNs();
            if (!isOrderly) {
                ledger.forgetRuns();
            }
            audit.resets++;
            fleet.add(Fleet.SIZE);
            if (!isOrderly) {
                narrator.accept(
                        "the commits of %.1f s are lost".formatted(ledger.acceptRestored(audit.tokens(), lostNs)));
            }
        } finally {
            reporter.pause.unlock();
        }
    }

    void startCopy(String place) throws Exception {
        String url = "jdbc:flotilla:file:"
                + Files.createTempDirectory(folder, "staging").resolve("main") + ";BACKUPS=" + place;
        String refusal = fleet.flotilla("shell", url, "-c", "SELECT 1");
        require(refusal.contains("still writes"), "a second production has answered " + refusal);
        String copy = fleet.flotilla(
                "shell", url + ";COPY=TRUE", "-c", "DELETE FROM shipments; SELECT LAST_STATE FROM FLOTILLA.SCHEDULES");
        require(copy.startsWith("0") && copy.endsWith("PAUSED"), "the copy has answered " + copy);
    }

    void goBack(Random random, String place) throws Exception {
        long keptNs = System.nanoTime();
        String position = admin.value("SELECT FLOTILLA_POSITION()");
        admin.run("DELETE FROM shipments");
        last(random, 15, 25);
        replace(random, place, position, keptNs);
    }

    /** The application takes orders on the older state, until the operator brings the newer one back. */
    void returnToOlderVolumes(Random random, String place) throws Exception {
        fleet.snapshotVolumes();
        last(random, 30, 40);
        reporter.pause.lock();
        try {
            fleet.restartFromSnapshots();
            Matcher fork = Pattern.compile("has forked into .* and run (\\w+)").matcher("");
            Patience.await(
                    () -> "the report of the fork",
                    () -> fork.reset(admin.value("SELECT MESSAGE FROM FLOTILLA_BACKUP_STATUS()"))
                            .find());
            replace(random, place, fork.group(1), fleet.signalledNs() - Ledger.MAX_LOSS_NS);
        } finally {
            reporter.pause.unlock();
        }
    }

    private void replace(Random random, String place, String moment, long keptNs) throws Exception {
        reporter.pause.lock();
        try {
            String result = fleet.flotilla("restore", place, admin.url, "--replace", "--at", moment);
            long replacedNs = System.nanoTime();
            narrator.accept(result);
            require(result.startsWith("0"), "the database has not gone back");
            // The last lines about the replaced database arrive meanwhile.
            last(random, 5, 10);
            audit.resets++;
            ledger.forgetRuns();
            Set<Long> gone = ledger.storedTokens();
            gone.removeAll(audit.tokens());
            ledger.abandon(gone, keptNs, replacedNs);
        } finally {
            reporter.pause.unlock();
        }
    }
}
