package org.flotilladb.sqltests.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.zaxxer.hikari.HikariDataSource;
import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import jakarta.persistence.UniqueConstraint;
import java.io.StringWriter;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.base.ReservedPorts;
import org.hibernate.SessionFactory;
import org.hibernate.cfg.JdbcSettings;
import org.hibernate.cfg.SchemaToolingSettings;
import org.hibernate.exception.ConstraintViolationException;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three instances with node: URLs and Hibernate's {@code ddl-auto=update} restart one after the other, while the others insert new members
 * and duplicates. {@code flotilla.rows} is the size of the table.
 */
@Tag("heavy")
class HibernateRestartTest {
    private static final int ROWS = Integer.getInteger("flotilla.rows", 1_000);
    private static final int ROWS_PER_INSERT = 10_000;
    private static final int INSERTS_PER_STEP = 10;

    /** One constraint has the name of the user, and one gets a hash from Hibernate. */
    @Entity(name = "Member")
    @Table(
            uniqueConstraints = {
                @UniqueConstraint(name = "uk_mail", columnNames = "mail"),
                @UniqueConstraint(columnNames = {"club", "card"})
            })
    static class Member {
        @Id
        @GeneratedValue
        Long id;

        String mail;
        int club;
        long card;

        @Column(unique = true)
        String nick;
    }

    @TempDir
    private Path folder;

    private final List<String> addresses = ReservedPorts.addresses(3);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Instance> instances = new ArrayList<>();
    private final AtomicLong members = new AtomicLong(ROWS);

    @AfterEach
    void stopAll() throws Exception {
        instances.forEach(instance -> instance.isWriting = false);
        threads.shutdown();
        threads.awaitTermination(1, TimeUnit.MINUTES);
        for (Instance instance : instances) {
            instance.close();
        }
    }

    @Test
    @Timeout(900)
    void rollingRestartFailsNoTransactionAndStoresNoDuplicate() throws Exception {
        List<Future<?>> joins = new ArrayList<>();
        for (int i = 0; i < addresses.size(); i++) {
            Instance instance = new Instance(i);
            instances.add(instance);
            joins.add(threads.submit(instance::join));
        }
        for (Future<?> join : joins) {
            join.get();
        }
        instances.forEach(Instance::updateSchema);
        load();
        instances.forEach(Instance::startWriter);
        List<String> ddlOfRestarts = new ArrayList<>();
        for (int i = 0; i < addresses.size(); i++) {
            awaitInserts();
            instances.get(i).stopWriter();
            instances.get(i).close();
            awaitInserts();
            Instance next = new Instance(i);
            instances.set(i, next);
            next.join();
            ddlOfRestarts.addAll(next.updateSchema());
            next.startWriter();
        }
        awaitInserts();
        for (Instance instance : instances) {
            instance.stopWriter();
        }

        assertEquals(List.of(), ddlOfRestarts);
        String count = "SELECT COUNT(*), COUNT(DISTINCT mail), COUNT(DISTINCT card), COUNT(DISTINCT nick) FROM member";
        Object[] counts = instances
                .get(0)
                .hibernate
                .fromTransaction(session ->
                        session.createNativeQuery(count, Object[].class).getSingleResult());
        assertEquals(Collections.nCopies(counts.length, members.get()), List.of(counts));
    }

    /** The negative ids leave the others to Hibernate's sequence. */
    private void load() {
        for (int first = 1; first <= ROWS; first += ROWS_PER_INSERT) {
            String insert =
                    "INSERT INTO member (id, mail, club, card, nick) SELECT -x, 'mail ' || x, 0, x, 'nick ' || x FROM SYSTEM_RANGE("
                            + first + ", " + Math.min(ROWS, first + ROWS_PER_INSERT - 1) + ")";
            instances
                    .get(0)
                    .hibernate
                    .inTransaction(
                            session -> session.createNativeMutationQuery(insert).executeUpdate());
        }
    }

    private void awaitInserts() throws Exception {
        for (Instance instance : instances) {
            instance.inserts.drainPermits();
            while (instance.isWriting && !instance.inserts.tryAcquire(INSERTS_PER_STEP, 1, TimeUnit.SECONDS)) {
                if (instance.writer.isDone()) {
                    instance.writer.get();
                }
            }
        }
    }

    private final class Instance {
        private final FlotillaDataSource node;
        private final HikariDataSource pool = new HikariDataSource();
        private final Semaphore inserts = new Semaphore(0);
        private SessionFactory hibernate;
        private Future<?> writer;
        private volatile boolean isWriting;

        Instance(int number) {
            String url = "jdbc:flotilla:node:" + folder.resolve("node" + number) + ";LISTEN=" + addresses.get(number)
                    + ";PEERS=" + String.join(",", addresses);
            node = new FlotillaDataSource(url, "", "");
            pool.setDataSource(node);
            pool.setMaximumPoolSize(2);
        }

        Void join() throws SQLException {
            pool.getConnection().close();
            return null;
        }

        /** Starts Hibernate, and returns the statements of its update. */
        List<String> updateSchema() {
            StringWriter script = new StringWriter();
            hibernate = new HibernatePersistenceConfiguration("club")
                    .managedClass(Member.class)
                    .property(JdbcSettings.JAKARTA_NON_JTA_DATASOURCE, pool)
                    .property(SchemaToolingSettings.JAKARTA_HBM2DDL_DATABASE_ACTION, "update")
                    .property(SchemaToolingSettings.JAKARTA_HBM2DDL_SCRIPTS_ACTION, "update")
                    .property(SchemaToolingSettings.JAKARTA_HBM2DDL_SCRIPTS_CREATE_TARGET, script)
                    .createEntityManagerFactory();
            return script.toString().lines().toList();
        }

        /** The writer repeats no transaction, so any failure but that of a duplicate fails the test. */
        void startWriter() {
            isWriting = true;
            writer = threads.submit(() -> {
                while (isWriting) {
                    long fresh = members.incrementAndGet();
                    long taken = fresh % ROWS + 1;
                    assertDuplicate(taken, fresh, fresh);
                    assertDuplicate(fresh, taken, fresh);
                    assertDuplicate(fresh, fresh, taken);
                    insert(fresh, fresh, fresh);
                    inserts.release();
                }
            });
        }

        private void assertDuplicate(long mail, long card, long nick) {
            assertEquals(
                    "23505",
                    assertThrows(ConstraintViolationException.class, () -> insert(mail, card, nick))
                            .getSQLState());
        }

        private void insert(long mail, long card, long nick) {
            Member member = new Member();
            member.mail = "mail " + mail;
            member.card = card;
            member.nick = "nick " + nick;
            hibernate.inTransaction(session -> {
                session.persist(member);
                session.flush();
            });
        }

        void stopWriter() throws Exception {
            isWriting = false;
            writer.get();
        }

        void close() throws SQLException {
            if (hibernate != null) {
                hibernate.close();
            }
            pool.close();
            node.close();
        }
    }
}
