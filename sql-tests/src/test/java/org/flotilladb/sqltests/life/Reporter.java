package org.flotilladb.sqltests.life;

import static org.flotilladb.sqltests.life.Patience.require;

import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;

/** A user with few rights, whose session runs at a node. It keeps reading the views, and checks each result. Thread-safe. */
final class Reporter {
    private static final String USER = "REPORTS";
    private static final String READ = "SELECT ON customers, customer_totals";
    private static final String REPORT = """
            SELECT COALESCE(SUM(t.order_count), 0), COUNT(*) FILTER (WHERE c.balance <> COALESCE(t.total, 0))
            FROM customer_totals t RIGHT JOIN customers c ON c.id = t.customer_id""";

    private final Path folder;
    private final Client admin;
    private final Ledger ledger;
    private final Client client;
    private int passwords;

    /** Held by an event during which the model does not know the right result. */
    final Lock pause = new ReentrantLock();

    Reporter(Path folder, Client admin, Ledger ledger) {
        this.folder = folder;
        this.admin = admin;
        this.ledger = ledger;
        this.client = new Client(folder, USER, password());
    }

    private String password() {
        return "password " + passwords;
    }

    void start() throws Exception {
        admin.run("CREATE USER IF NOT EXISTS " + USER + " PASSWORD '" + password() + "'");
        admin.run("GRANT " + READ + " TO " + USER);
        var unused = Executors.newSingleThreadScheduledExecutor()
                .scheduleWithFixedDelay(this::report, 0, 3, TimeUnit.SECONDS);
    }

    private void report() {
        pause.lock();
        try {
            int acknowledged = ledger.storedTokens().size();
            client.attempt(statement -> {
                ResultSet row = statement.executeQuery(REPORT);
                if (!row.next() || row.getLong(1) < acknowledged || row.getLong(2) != 0) {
                    ledger.report("a report has " + row.getLong(1) + " of " + acknowledged + " orders, and "
                            + row.getLong(2) + " wrong balances");
                }
                return null;
            });
        } catch (SQLException e) {
            if (!Ledger.PASSING_STATES.contains(String.valueOf(e.getSQLState()))) {
                ledger.report("a report has failed: " + e);
            }
        } catch (RuntimeException e) {
            ledger.report("a report has failed: " + e);
        } finally {
            pause.unlock();
        }
    }

    void changePassword() throws Exception {
        pause.lock();
        try {
            passwords++;
            admin.run("ALTER USER " + USER + " SET PASSWORD '" + password() + "'");
            client.usePassword(password());
            checkLogins();
        } finally {
            pause.unlock();
        }
    }

    void revokeForAWhile() throws Exception {
        pause.lock();
        try {
            admin.run("REVOKE " + READ + " FROM " + USER);
            require(client.refusal(REPORT).equals("90096"), "an open session still reads after REVOKE");
            admin.run("GRANT " + READ + " TO " + USER);
            require(client.refusal(REPORT).isEmpty(), "an open session cannot read after GRANT");
        } finally {
            pause.unlock();
        }
    }

    void checkLogins() throws Exception {
        Client former = new Client(folder, USER, "password " + (passwords - 1));
        require(former.refusal("SELECT 1").equals("28000"), "the former password is accepted");
        Client fresh = new Client(folder, USER, password());
        require(
                fresh.refusal("SELECT * FROM outbox").equals("90096"),
                "the user cannot log in, or reads without a right");
        fresh.disconnect();
        require(client.refusal(REPORT).isEmpty(), "the open session cannot read");
    }
}
