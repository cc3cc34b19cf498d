package harbor;

import static org.jooq.impl.DSL.field;
import static org.jooq.impl.DSL.table;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.flotilladb.FlotillaDataSource;
import org.hibernate.SessionFactory;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.data.domain.Page;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.support.JpaRepositoryFactory;

/** The queries of Hibernate, Spring Data, jOOQ and MyBatis stay in an instance that leads nothing. */
@Timeout(600)
class LocalQueriesTest {
    private static final int QUERIES_PER_ROUND = 8;
    private static final int ROUNDS = 300;

    @Entity(name = "Skipper")
    public static class Skipper {
        @Id
        Long id;

        String name;
    }

    @Entity(name = "Trip")
    public static class Trip {
        @Id
        Long id;

        @ManyToOne(fetch = FetchType.LAZY)
        Skipper skipper;

        @Column(name = "updated_at")
        Instant updatedAt;
    }

    public interface Trips extends JpaRepository<Trip, Long> {
        Page<Trip> findBySkipperId(long skipper, Pageable page);
    }

    interface Names {
        @Select("""
                -- the skippers of the trips that were last updated
                SELECT s.name FROM trip t JOIN skipper s ON s.id = t.skipper_id
                WHERE s.id = #{skipper} ORDER BY t.updated_at DESC LIMIT 3;""")
        List<String> latest(long skipper);
    }

    private final List<FlotillaDataSource> instances = new ArrayList<>();
    private final List<String> addresses = new ArrayList<>();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(3);
    private final Random random = new Random(1);

    @AfterEach
    void stop() throws Exception {
        threads.shutdown();
        threads.awaitTermination(1, TimeUnit.MINUTES);
        for (FlotillaDataSource instance : instances) {
            instance.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 64})
    void queriesStayLocalAlsoBesideAWriter(int regions, @TempDir Path folder) throws Exception {
        start(folder);
        load(regions);
        FlotillaDataSource reader = instances.get(2);
        Databases.run(reader, "SELECT name FROM skipper WHERE id = 1 FOR UPDATE");
        Configuration mappers = new Configuration(new Environment("harbor", new JdbcTransactionFactory(), reader));
        mappers.addMapper(Names.class);
        SqlSessionFactory myBatis = new SqlSessionFactoryBuilder().build(mappers);
        try (Connection writer = instances.get(1).getConnection();
                var update = writer.prepareStatement("UPDATE trip SET updated_at = NOW() WHERE id = ?");
                SessionFactory hibernate = new HibernatePersistenceConfiguration("harbor")
                        .property("jakarta.persistence.nonJtaDataSource", reader)
                        .managedClasses(Skipper.class, Trip.class)
                        .createEntityManagerFactory()) {
            // The first rounds obtain the leases.
            long remote = 1;
            for (int attempt = 0; attempt < 5 && remote > 0; attempt++) {
                remote = remoteQueries(hibernate, myBatis);
            }
            assertEquals(0, remote);

            AtomicInteger commits = new AtomicInteger();
            Future<?> writes = threads.scheduleAtFixedRate(() -> {
                try {
                    update.setInt(1, 100 * (commits.incrementAndGet() % 64) + 99);
                    update.execute();
                } catch (SQLException e) {
                    throw new IllegalStateException(e);
                }
            }, 0, 10, TimeUnit.MILLISECONDS);
            long beganNs = System.nanoTime();
            remote = remoteQueries(hibernate, myBatis);
            assertTrue(writes.cancel(false), "the writer has failed");
            String result = remote + " of " + ROUNDS * QUERIES_PER_ROUND + " queries were not local, beside "
                    + commits.get() * 1_000_000_000L / (System.nanoTime() - beganNs) + " commits a second";
            System.out.println(regions + " Regions: " + result);
            assertTrue(remote <= ROUNDS * QUERIES_PER_ROUND / 20, result);
        }
    }

    private void start(Path folder) throws Exception {
        try (var first = new ServerSocket(0); var second = new ServerSocket(0); var third = new ServerSocket(0)) {
            List.of(first, second, third).forEach(socket -> addresses.add("127.0.0.1:" + socket.getLocalPort()));
        }
        List<Future<String>> started = new ArrayList<>();
        for (String address : addresses) {
            var instance = new FlotillaDataSource("jdbc:flotilla:node:" + folder.resolve("node" + instances.size())
                    + ";LISTEN=" + address + ";PEERS=" + String.join(",", addresses), "", "");
            instances.add(instance);
            started.add(threads.submit(() -> Databases.run(instance, "SELECT 1")));
        }
        for (Future<String> each : started) {
            each.get();
        }
    }

    /** Each skipper has a trip in each Region. The writer changes those of skipper 99, which no query reads. */
    private void load(int regions) throws SQLException {
        FlotillaDataSource leader = instances.get(0);
        Databases.run(leader, """
                CALL FLOTILLA_SET_PLACEMENT('balance', 'false');
                CREATE TABLE skipper (id BIGINT PRIMARY KEY, name VARCHAR);
                CREATE TABLE trip (id BIGINT PRIMARY KEY, skipper_id BIGINT REFERENCES skipper, updated_at TIMESTAMP WITH TIME ZONE);
                INSERT INTO skipper SELECT x, 'skipper ' || x FROM SYSTEM_RANGE(0, 99);
                INSERT INTO trip SELECT x, MOD(x, 100), NOW() FROM SYSTEM_RANGE(0, 6399)""");
        for (int region = 1; region < regions; region++) {
            Databases.run(leader, "CALL FLOTILLA_SPLIT('TRIP', " + 100 * region + ")");
        }
        String ledByReader = "SELECT REGION_ID FROM FLOTILLA.REGIONS WHERE LEADER = '" + addresses.get(2) + "'";
        for (String region; (region = Databases.run(leader, ledByReader)) != null; ) {
            Databases.run(leader, "CALL FLOTILLA_TRANSFER_LEADER(" + region + ", '" + addresses.get(0) + "')");
        }
    }

    private long remoteQueries(SessionFactory hibernate, SqlSessionFactory myBatis) throws SQLException {
        // The other node asks, so that the reader does not count this query.
        String count = "SELECT COALESCE(SUM(CAST(STATUS_VALUE AS BIGINT)), 0) FROM FLOTILLA_STATUS()"
                + " WHERE NAME LIKE 'remote_queries%' AND NODE = '" + addresses.get(2) + "'";
        long before = Long.parseLong(Databases.run(instances.get(0), count));
        assertTrue(before > 0, "the locking query was not counted");
        for (int round = 0; round < ROUNDS; round++) {
            query(hibernate, myBatis, random.nextInt(99));
        }
        return Long.parseLong(Databases.run(instances.get(0), count)) - before;
    }

    private void query(SessionFactory hibernate, SqlSessionFactory myBatis, long skipper) {
        hibernate.inTransaction(session -> {
            assertEquals("skipper " + skipper, session.find(Skipper.class, skipper).name);
            assertEquals(skipper, session.find(Trip.class, 100 * random.nextInt(64) + skipper).skipper.id);
            assertEquals(10, session.createQuery("from Trip t join fetch t.skipper s where s.id = :id order by t.updatedAt", Trip.class)
                    .setParameter("id", skipper).setFirstResult(10).setMaxResults(10).list().size());
            Trips trips = new JpaRepositoryFactory(session).getRepository(Trips.class);
            assertEquals(64, trips.findBySkipperId(skipper, PageRequest.of(1, 20, Sort.by("updatedAt"))).getTotalElements());
            assertTrue(trips.existsById(skipper));
        });
        assertEquals(5, DSL.using(instances.get(2), SQLDialect.H2)
                .select(field("t.updated_at"), field("s.name"))
                .from(table("trip").as("T")).join(table("skipper").as("S")).on("s.id = t.skipper_id")
                .where(field("t.skipper_id").eq(skipper)).orderBy(field("t.id")).limit(5).offset(50)
                .fetch().size());
        try (var session = myBatis.openSession()) {
            assertEquals(3, session.getMapper(Names.class).latest(skipper).size());
        }
    }
}
