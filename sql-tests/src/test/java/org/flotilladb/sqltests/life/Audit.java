package org.flotilladb.sqltests.life;

import static org.flotilladb.sqltests.life.Patience.await;
import static org.flotilladb.sqltests.life.Patience.require;

import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Compares one snapshot of the database with the model, while the application goes on. Used by one thread at a time. */
final class Audit {
    static final int PRODUCTS = 60_000;

    private final Client admin;
    private final Ledger ledger;

    /** Of all products. */
    int price;

    int resets;

    Audit(Client admin, Ledger ledger) {
        this.admin = admin;
        this.ledger = ledger;
    }

    private static List<Long> numbers(Statement statement, String sql) throws SQLException {
        List<Long> numbers = new ArrayList<>();
        for (ResultSet rows = statement.executeQuery(sql); rows.next(); ) {
            numbers.add(rows.getLong(1));
        }
        return numbers.stream().sorted().toList();
    }

    Set<Long> tokens() throws Exception {
        return Set.copyOf(admin.repeat(statement -> numbers(statement, "SELECT token FROM orders")));
    }

    void compareState(int version) throws Exception {
        Set<Long> required = ledger.storedTokens();
        long acknowledgedRun = ledger.highestRun();
        admin.repeat(statement -> {
            Connection connection = statement.getConnection();
            connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
            connection.setAutoCommit(false);
            compareRuns(numbers(statement, "SELECT run FROM runs"), acknowledgedRun);
            compareOrders(statement, required);
            require(
                    numbers(statement, "SELECT COUNT(*) FROM products WHERE price = " + price)
                            .equals(List.of((long) PRODUCTS)),
                    "not all products have the price " + price);
            List<Long> versions = numbers(
                    statement,
                    "SELECT \"version\" FROM \"flyway_schema_history\" WHERE \"success\" AND \"version\" IS NOT NULL");
            require(
                    versions.size() == version && versions.get(version - 1) == version,
                    "the migrations are " + versions);
            connection.rollback();
            connection.setAutoCommit(true);
            connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
            return null;
        });
    }

    private void compareOrders(Statement statement, Set<Long> required) throws SQLException {
        Map<Long, Ledger.StoredOrder> orders = new HashMap<>();
        Map<Long, Long> balances = new HashMap<>();
        for (ResultSet rows = statement.executeQuery("SELECT token, id, customer_id, total FROM order_totals");
                rows.next(); ) {
            orders.put(rows.getLong(1), new Ledger.StoredOrder(rows.getLong(2), rows.getLong(3), rows.getLong(4)));
            balances.merge(rows.getLong(3), rows.getLong(4), Long::sum);
        }
        ledger.compare(orders, required);
        for (ResultSet rows = statement.executeQuery("SELECT id, balance FROM customers"); rows.next(); ) {
            require(
                    rows.getLong(2) == balances.getOrDefault(rows.getLong(1), 0L),
                    "the customer " + rows.getLong(1) + " has a wrong balance");
        }
        List<Long> tokens = orders.keySet().stream().sorted().toList();
        same("orders", numbers(statement, "SELECT token FROM orders"), tokens);
        same("outbox", numbers(statement, "SELECT token FROM outbox"), tokens);
        same(
                "tasks and shipments",
                numbers(statement, "SELECT token FROM tasks UNION ALL SELECT token FROM shipments"),
                tokens);
        same(
                "visits that last",
                numbers(statement, "SELECT token FROM visits WHERE MOD(token, 2) = 1"),
                tokens.stream().filter(token -> token % 2 == 1).toList());
        // A copy reads its rows lazily, here from a view that a subquery reads, too.
        statement.execute(
                "INSERT INTO ranking SELECT order_id, amount - (SELECT MIN(amount) FROM large_lines) FROM large_lines");
        same(
                "rows that were copied from a view",
                numbers(statement, "SELECT order_id FROM ranking"),
                orders.values().stream()
                        .filter(order -> order.total() > 2)
                        .map(Ledger.StoredOrder::id)
                        .toList());
    }

    private static void same(String what, List<Long> found, List<Long> expected) {
        Map<Long, Integer> surplus = new HashMap<>();
        found.forEach(token -> surplus.merge(token, 1, Integer::sum));
        expected.forEach(token -> surplus.merge(token, -1, Integer::sum));
        surplus.values().removeIf(count -> count == 0);
        require(
                surplus.isEmpty(),
                "the " + what + " have too many or too few of "
                        + surplus.entrySet().stream().limit(5).toList());
    }

    private void compareRuns(List<Long> runs, long acknowledgedRun) {
        require(runs.contains(acknowledgedRun) || acknowledgedRun == 0, "the run " + acknowledgedRun + " is missing");
        for (int i = 1; i < runs.size(); i++) {
            require(
                    runs.get(i) == runs.get(i - 1) + 1,
                    "the run " + runs.get(i) + " follows " + runs.get(i - 1) + ": two instances have had the lock");
        }
    }

    /** Waits for the work in the background on all that is committed by now. */
    void awaitWork() throws Exception {
        Set<Long> tokens = ledger.storedTokens();
        long run = ledger.highestRun();
        await(() -> "the next run", () -> ledger.highestRun() > run);
        awaitGone("SELECT token FROM tasks", tokens);
        await(
                () -> "the mails of " + ledger.unmailed(tokens),
                () -> ledger.unmailed(tokens).isEmpty());
        require(resets == 0 || ledger.resets() > 0, "the subscriber has not heard of the restore");
        require(resets > 0 || ledger.resets() == 0, "the subscriber has got a RESET without a restore");
        awaitGone("SELECT token FROM visits WHERE MOD(token, 2) = 0", tokens);
    }

    private void awaitGone(String query, Set<Long> tokens) throws Exception {
        await(
                () -> "an empty result of " + query,
                () -> admin.column(query).stream().map(Long::valueOf).noneMatch(tokens::contains));
    }

    /** Waits until the backups follow the database closely. */
    void awaitBackups() throws Exception {
        String[] status = {""};
        await(() -> "the backups: " + status[0], () -> {
            status[0] = admin.value(
                    "SELECT CONCAT(STATE = 'DONE' AND UNSAVED_SECONDS <= 10, ' ', UNSAVED_SECONDS, ' ', MESSAGE)"
                            + " FROM FLOTILLA_BACKUP_STATUS()");
            return status[0].startsWith("TRUE");
        });
    }

    void checkConsistency() throws Exception {
        List<String> findings = admin.column("SELECT MESSAGE FROM FLOTILLA_CHECK() WHERE FINDING <> 'SUMMARY'");
        require(findings.isEmpty(), "FLOTILLA_CHECK() has found " + findings);
    }
}
