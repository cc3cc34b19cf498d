import java.sql.*;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.raft.*;
import org.flotilladb.raft.tracker.ReplicationProgress;
import org.flotilladb.spring.OnChange;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;

/** A program that follows the manual. It is compiled against the baseline, and runs with this checkout. */
public class Application {
    private static final DataSource SOURCE = new FlotillaDataSource("jdbc:flotilla:mem:listeners", "sa", "");
    private static final BlockingQueue<Object> heard = new LinkedBlockingQueue<>();

    public static void main(String[] args) throws Exception {
        PeerStatus leader = leader();
        check(leader.match() == 3 && leader.state() == ReplicationProgress.State.REPLICATE);
        listenToRows();
        try (Connection connection = SOURCE.getConnection(); Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE prices(id INT PRIMARY KEY, name VARCHAR); CALL FLOTILLA_SET_PLACEMENT('retention_ms', 3600000)");
            listen(sql);
            subscribe(sql);
            try (var unused = SpringApplication.run(Beans.class, "--spring.main.banner-mode=off", "--logging.level.root=warn")) {
                sql.execute("INSERT INTO prices VALUES (3, 'net')");
                check(Set.of(next(), next()).equals(Set.of("batch of 1", "INSERT of net")));
            }
        }
    }

    private static void listen(Statement sql) throws Exception {
        Changes prices = Changes.of(SOURCE).tables("prices").interval(Duration.ofMillis(10));
        try (Changes.Registration listener = prices.listen(heard::add)) {
            String before = listener.position();
            sql.execute("INSERT INTO prices VALUES (1, 'rope')");
            Changes.Batch batch = (Changes.Batch) next();
            Changes.Change got = batch.iterator().next();
            Changes.Change expected = new Changes.Change(got.position(), got.committed(), got.transactionId(), "PUBLIC", "PRICES",
                    Changes.Kind.INSERT, "{\"ID\":1}", null, "{\"ID\":1,\"NAME\":\"rope\"}");
            check(batch.equals(new Changes.Batch(List.of(expected), batch.position(), true)));
            check(got.getLong("id") == 1 && got.getString("name").equals("rope") && expected.getLong("id") == 1);
            List<Changes.Change> again = new ArrayList<>();
            prices.from(before).readUntil(batch.position(), each -> again.addAll(each.changes()));
            check(again.equals(batch.changes()));
        }
    }

    /** A batch comes again after a failure. */
    private static void subscribe(Statement sql) throws Exception {
        Changes.Listener failsOnce = new Changes.Listener() {
            private boolean hasFailed;

            @Override
            public void onChanges(Changes.Batch batch) throws Exception {
                if (!hasFailed) {
                    throw new TimeoutException("no mail server");
                }
                batch.forEach(change -> heard.add(verb(change.kind()) + " " + change.getString("name")));
            }

            @Override
            public void onFailure(Throwable failure) {
                hasFailed = true;
                heard.add(failure.getMessage());
            }
        };
        Changes.Connector connector = SOURCE::getConnection;
        try (var unused = Changes.of(connector).tables("prices").subscription("mailer").listen(failsOnce)) {
            sql.execute("DELETE FROM prices");
            check(next().equals("no mail server") && next().equals("deleted rope"));
        }
    }

    /** A further kind would break this switch. */
    private static String verb(Changes.Kind kind) {
        return switch (kind) {
            case INSERT, UPDATE -> "wrote";
            case DELETE -> "deleted";
            case RESET -> "reset";
        };
    }

    private static Object next() throws InterruptedException {
        return Objects.requireNonNull(heard.poll(5, TimeUnit.MINUTES), "the listener hears nothing");
    }

    private static void listenToRows() throws Exception {
        FlotillaDataSource source = new FlotillaDataSource("jdbc:flotilla:mem:rows", "sa", "");
        source.setSetting("LOCK_TIMEOUT", "60000");
        check(source.getSetting("LOCK_TIMEOUT").equals("60000") && source.getBackups().isEmpty() && !source.isCopy());
        BlockingQueue<Changes.Change> heard = new LinkedBlockingQueue<>();
        try (Connection connection = source.getConnection(); Statement sql = connection.createStatement()) {
            sql.execute("CREATE TABLE prices(id INT PRIMARY KEY, name VARCHAR) AS VALUES (1, 'rope')");
            try (var unused = Changes.of(source).tables("prices").withExistingRows().batchSize(1).listenToEach(heard::add)) {
                check(next(heard, Changes.Kind.INSERT).get("id", Integer.class) == 1);
                sql.execute("UPDATE prices SET name = 'net'");
                Changes.Change update = next(heard, Changes.Kind.UPDATE);
                Changes.Row before = update.before();
                check(before.columns().equals(List.of("ID", "NAME")) && !before.isOmitted("name"));
                check(before.get("name", String.class).equals("rope") && update.after().getJson("name").equals("\"net\""));
            }
        }
    }

    private static Changes.Change next(BlockingQueue<Changes.Change> heard, Changes.Kind kind) throws InterruptedException {
        Changes.Change change = Objects.requireNonNull(heard.poll(5, TimeUnit.MINUTES), "the listener hears nothing");
        return change.kind() == kind ? change : next(heard, kind);
    }

    /** Commits an entry in a group of one peer. */
    private static PeerStatus leader() throws ProposalDroppedException {
        MemoryStorage storage = new MemoryStorage();
        storage.applySnapshot(new Snapshot(1, 1, ConfState.ofVoters(1L), null));
        RawNode node = new RawNode(Config.builder(1, storage).applied(1).hibernateAfterTicks(0).build(), 0);
        node.campaign(0);
        handleReady(node, storage);
        node.propose(new byte[] {42});
        handleReady(node, storage);
        check(node.role() == Role.LEADER && node.appliedIndex() == 3 && !node.isHibernated());
        List<PeerStatus> peers = node.status().peers();
        return peers.get(0);
    }

    private static void handleReady(RawNode node, MemoryStorage storage) {
        while (node.hasReady()) {
            Ready ready = node.ready();
            if (ready.hardState() != null) {
                storage.setHardState(ready.hardState());
            }
            storage.append(ready.entries());
            node.advance();
        }
    }

    private static void check(boolean holds) {
        if (!holds) {
            throw new AssertionError("the program gets another result than from its own commit");
        }
    }

    static class Beans {
        @Bean
        DataSource shop() {
            return SOURCE;
        }

        @OnChange
        void each(Changes.Batch batch) {
            heard.add("batch of " + batch.changes().size());
        }

        @OnChange(tables = "${table:prices}", subscription = "index", intervalMs = 10, dataSource = "shop")
        void one(Changes.Change change) {
            heard.add(change.kind() + " of " + change.getString("name"));
        }
    }
}
