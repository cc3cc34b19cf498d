import java.nio.file.*;
import java.sql.*;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.*;

/**
 * A cluster that was killed under load. The first two arguments are the step and the URL of the database main.
 *
 * <ul>
 *   <li>{@code job DATABASE METHOD STATEMENT}: a promised commit runs a schema change in another database, and halts in this method.
 *   <li>{@code load FILE PID...}: it moves money between Regions beside an open transaction and a schema change, and kills the nodes. The
 *       file gets the transfers that were acknowledged.
 *   <li>{@code check FILE DATABASE=OUTCOME...}: this checkout finds those transfers whole, and each job gets its outcome.
 * </ul>
 */
public class UnderLoad {
    private static final int ACCOUNTS = 400;
    private static final int ROWS = 30_000;
    private static final int WRITERS = 16;
    private static final long LIMIT_MS = 300_000;

    public static void main(String[] args) throws Exception {
        List<String> rest = List.of(args).subList(3, args.length);
        switch (args[0]) {
            case "job" -> changeSchema(args[1].replace("/main", "/" + args[2]), args[3], args[4]);
            case "load" -> load(args[1], Path.of(args[2]), rest);
            default -> {
                check(args[1], Path.of(args[2]), rest);
                return;
            }
        }
        Runtime.getRuntime().halt(0);
    }

    /** Returns when a thread has worked for some time in a method that matches the pattern. FLOTILLA.JOBS would show a phase too late. */
    private static void changeSchema(String url, String method, String statement) throws Exception {
        Connection connection = connect(url);
        execute(connection, "CREATE TABLE ports(id INT PRIMARY KEY) AS SELECT x FROM SYSTEM_RANGE(0, 9)");
        execute(connection, "CREATE TABLE trips(id INT PRIMARY KEY, port INT, miles INT) AS SELECT x, MOD(x, 10), x FROM SYSTEM_RANGE(1, " + ROWS + ")");
        Connection changer = connect(url);
        inBackground(() -> execute(changer, statement));
        long endMs = System.currentTimeMillis() + 30_000;
        for (int seen = 0; seen < 15; Thread.sleep(5)) {
            seen += Thread.getAllStackTraces().values().stream().flatMap(Arrays::stream).anyMatch(frame -> frame.toString().matches(".*(" + method + ").*")) ? 1 : 0;
            if (System.currentTimeMillis() > endMs) {
                throw new AssertionError("the statement was not seen in " + method);
            }
        }
    }

    private static void load(String url, Path file, List<String> nodes) throws Exception {
        Connection holder = connect(url);
        execute(holder, "CREATE TABLE accounts(id INT PRIMARY KEY, balance INT) AS SELECT x, 0 FROM SYSTEM_RANGE(0, " + ACCOUNTS + ")");
        execute(holder, "CREATE TABLE transfers(id INT PRIMARY KEY, payer INT, payee INT)");
        for (int account = 100; account < ACCOUNTS; account += 100) {
            execute(holder, "CALL FLOTILLA_SPLIT('ACCOUNTS', " + account + ")");
        }
        holder.setAutoCommit(false);
        execute(holder, "SELECT * FROM accounts WHERE id = " + ACCOUNTS + " FOR UPDATE; UPDATE accounts SET balance = 1 WHERE id = " + ACCOUNTS);
        Queue<String> acknowledged = new ConcurrentLinkedQueue<>();
        for (int writer = 0; writer < WRITERS; writer++) {
            int first = writer;
            inBackground(() -> transfer(connect(url), first, acknowledged));
        }
        await(connect(url), "SELECT COUNT(*) > 300 FROM transfers");
        // Commit 21339fb has no jobs, and builds the index in the statement.
        changeSchema(url, "TableCopy|CreateIndex.update", "CREATE INDEX by_miles ON trips(miles)");
        nodes.forEach(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow().destroyForcibly());
        Files.write(file, acknowledged);
    }

    /** Each writer has accounts of its own, in all Regions. */
    private static Void transfer(Connection connection, int first, Queue<String> acknowledged) throws SQLException {
        connection.setAutoCommit(false);
        for (int id = first; ; id += WRITERS) {
            int payer = id % ACCOUNTS;
            int payee = (id + 10 * WRITERS) % ACCOUNTS;
            try {
                execute(connection, "UPDATE accounts SET balance = balance - 1 WHERE id = %d; UPDATE accounts SET balance = balance + 1 WHERE id = %d; INSERT INTO transfers VALUES (%d, %1$d, %2$d)".formatted(payer, payee, id));
                connection.commit();
                acknowledged.add(String.valueOf(id));
            } catch (SQLException e) {
                connection.rollback();
            }
        }
    }

    private static void check(String url, Path file, List<String> outcomes) throws Exception {
        Instant began = Instant.now();
        // A process continues the jobs of the databases that it has open.
        Map<Connection, String> databases = new LinkedHashMap<>();
        for (String outcome : outcomes) {
            databases.put(connect(url.replace("/main", "/" + outcome.split("=")[0])), outcome.split("=")[1]);
        }
        Connection main = connect(url);
        List<String> acknowledged = Files.readAllLines(file);
        expect(main, "SELECT COUNT(*) = " + acknowledged.size() + " FROM transfers WHERE id IN (" + String.join(",", acknowledged) + ")");
        expect(main, "SELECT COUNT(*) = " + (ACCOUNTS + 1) + " FROM accounts a LEFT JOIN (SELECT payee, COUNT(*) n FROM transfers GROUP BY payee) i ON payee = id"
                + " LEFT JOIN (SELECT payer, COUNT(*) n FROM transfers GROUP BY payer) o ON payer = id WHERE balance = COALESCE(i.n, 0) - COALESCE(o.n, 0)");
        execute(main, "SET LOCK_TIMEOUT " + LIMIT_MS + "; UPDATE accounts SET balance = 7");
        for (var database : databases.entrySet()) {
            await(database.getKey(), "SELECT COUNT(*) = 0 FROM flotilla.jobs WHERE kind = 'SCHEMA CHANGE' AND ended IS NULL");
            expect(database.getKey(), "SELECT COALESCE((SELECT CONCAT(state, ' ', error) FROM flotilla.jobs WHERE kind = 'SCHEMA CHANGE' AND ended > '" + began + "'), 'NONE')"
                    + " || ', keys: ' || COUNT(*) LIKE '" + database.getValue() + "' FROM information_schema.referential_constraints");
            execute(database.getKey(), "INSERT INTO trips(id, port, miles) VALUES (0, 0, 0); CREATE INDEX IF NOT EXISTS by_miles ON trips(miles)");
            expect(database.getKey(), "SELECT COUNT(*) = " + (ROWS + 1) + " FROM trips USE INDEX (by_miles) WHERE miles >= 0");
            expect(database.getKey(), "SELECT COUNT(*) = 0 FROM FLOTILLA_CHECK() WHERE damage");
            database.getKey().close();
        }
        main.close();
    }

    private static void expect(Connection connection, String condition) throws SQLException {
        if (!execute(connection, condition)) {
            throw new AssertionError("this is not true in " + connection.getMetaData().getURL() + ": " + condition);
        }
    }

    private static void await(Connection connection, String condition) throws Exception {
        for (long end = System.currentTimeMillis() + LIMIT_MS; !execute(connection, condition) && System.currentTimeMillis() < end; ) {
            Thread.sleep(10);
        }
        expect(connection, condition);
    }

    /** Returns whether it is a query whose first value is TRUE. */
    private static boolean execute(Connection connection, String text) throws SQLException {
        try (Statement sql = connection.createStatement()) {
            return sql.execute(text) && sql.getResultSet().next() && Boolean.TRUE.equals(sql.getResultSet().getObject(1));
        }
    }

    private static void inBackground(Callable<?> work) {
        Thread.ofPlatform().daemon().start(new FutureTask<>(work));
    }

    private static Connection connect(String url) throws SQLException {
        return DriverManager.getConnection(url, "sa", "secret");
    }
}
