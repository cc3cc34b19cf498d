package shop;

import jakarta.persistence.EntityManager;
import jakarta.persistence.LockModeType;
import java.sql.SQLException;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.SmartLifecycle;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Component;
import org.springframework.transaction.support.TransactionTemplate;

/** Places orders, ships them from a queue, and runs a job under a lock, each on a thread of its own. */
@Component
class Work implements SmartLifecycle {
    private static final int CUSTOMERS = 20;
    private static final long JOB_NS = 300_000_000;

    private final EntityManager entities;
    private final JdbcTemplate jdbc;
    private final TransactionTemplate transactions;
    private final TransactionTemplate separately;
    private final Random random;
    private ScheduledExecutorService threads;
    private long token;

    Work(EntityManager entities, JdbcTemplate jdbc, TransactionTemplate transactions, @Value("${shop.start}") long start) {
        this.entities = entities;
        this.jdbc = jdbc;
        this.transactions = transactions;
        this.separately = new TransactionTemplate(transactions.getTransactionManager());
        separately.setPropagationBehavior(TransactionTemplate.PROPAGATION_REQUIRES_NEW);
        this.random = new Random(start);
        this.token = start * 1_000_000;
    }

    @Override
    public void start() {
        threads = Executors.newScheduledThreadPool(3);
        for (Runnable work : List.<Runnable>of(this::order, this::ship, this::runJob)) {
            threads.scheduleWithFixedDelay(() -> attempt(work), 0, 250, TimeUnit.MILLISECONDS);
        }
    }

    private static void attempt(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException e) {
            LoggerFactory.getLogger(Work.class).warn("A transaction has failed", e);
            System.out.println("error " + state(e) + " " + e.toString().replace('\n', ' '));
        }
    }

    /** The SQLState of the first failure. A rollback that fails afterwards hides it in Spring's exception. */
    private static String state(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SQLException sql) {
                return sql.getSQLState() == null ? "pool" : sql.getSQLState();
            }
        }
        return "none";
    }

    private void order() {
        Purchase purchase = new Purchase();
        purchase.token = ++token;
        int customer = 1 + random.nextInt(CUSTOMERS);
        int amount = 2 + random.nextInt(100);
        System.out.println("order " + token + " " + customer + " " + amount);
        try {
            transactions.executeWithoutResult(status -> {
                purchase.customer = entities.find(Customer.class, customer, LockModeType.PESSIMISTIC_WRITE);
                purchase.add(1);
                purchase.add(amount - 1);
                entities.persist(purchase);
                jdbc.update("INSERT INTO tasks (token) VALUES (?)", token);
                jdbc.update("INSERT INTO outbox (token) VALUES (?)", token);
                jdbc.update("INSERT INTO visits (token, expires) VALUES (?, DATEADD(SECOND, ?, CURRENT_TIMESTAMP))", token, token % 2 == 0 ? 5 : 86_400);
            });
        } catch (RuntimeException e) {
            if (!state(e).equals("08007")) {
                System.out.println("refused " + token);
            }
            throw e;
        }
        System.out.println("ordered " + token + " " + purchase.id);
    }

    private void ship() {
        transactions.executeWithoutResult(status -> {
            for (long task : jdbc.queryForList("SELECT id FROM tasks ORDER BY id LIMIT 5 FOR UPDATE SKIP LOCKED", Long.class)) {
                jdbc.update("INSERT INTO shipments (token) SELECT token FROM tasks WHERE id = ?", task);
                jdbc.update("DELETE FROM tasks WHERE id = ?", task);
            }
        });
    }

    /** It locks a row that it does not change. Like Quartz it then works on the same connection, or like Flyway on another one. */
    private void runJob() {
        long run = transactions.execute(status -> {
            jdbc.queryForList("SELECT name FROM scheduler_lock WHERE name = 'runs' FOR UPDATE");
            return ThreadLocalRandom.current().nextBoolean() ? addRun() : separately.execute(inner -> addRun());
        });
        System.out.println("ran " + run);
    }

    private long addRun() {
        long next = jdbc.queryForObject("SELECT COALESCE(MAX(run), 0) + 1 FROM runs", Long.class);
        LockSupport.parkNanos(JOB_NS);
        jdbc.update("INSERT INTO runs (run) VALUES (?)", next);
        return next;
    }

    @Override
    public void stop() {
        threads.shutdown();
        try {
            threads.awaitTermination(30, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public boolean isRunning() {
        return threads != null && !threads.isShutdown();
    }
}
