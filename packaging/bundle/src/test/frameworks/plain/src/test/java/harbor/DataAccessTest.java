package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import java.sql.SQLException;
import javax.sql.DataSource;
import liquibase.command.CommandScope;
import org.apache.ibatis.annotations.Insert;
import org.apache.ibatis.annotations.Options;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.hibernate.SessionFactory;
import org.hibernate.jpa.HibernatePersistenceConfiguration;
import org.hibernate.tool.schema.Action;
import org.jdbi.v3.core.Jdbi;
import org.jooq.DSLContext;
import org.jooq.SQLDialect;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Test;

class DataAccessTest {
    private static final String TABLE = "CREATE TABLE boat (id BIGINT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(100))";

    private final String url = Databases.newUrl();
    private final DataSource dataSource = Databases.of(url);

    @Entity(name = "Boat")
    public static class Boat {
        @Id
        @GeneratedValue
        Long id;

        String name = "Ada";
    }

    interface Boats {
        @Insert("INSERT INTO boat (name) VALUES (#{name})")
        @Options(useGeneratedKeys = true, keyProperty = "id")
        void add(Boat boat);

        @Select("SELECT * FROM boat WHERE id = #{id}")
        Boat find(long id);
    }

    @Test
    void hibernateCreatesTablesAndLocksRows() throws SQLException {
        SessionFactory sessions = new HibernatePersistenceConfiguration("harbor")
                .jdbcUrl(url).managedClass(Boat.class).schemaToolingAction(Action.UPDATE)
                .createEntityManagerFactory();
        try (sessions) {
            Boat boat = new Boat();
            sessions.inTransaction(session -> session.persist(boat));
            sessions.inTransaction(session -> session.find(Boat.class, boat.id, LockModeType.PESSIMISTIC_WRITE).name = "Bea");
        }
        assertEquals("Bea", Databases.run(dataSource, "SELECT name FROM boat"));
    }

    @Test
    void jooqReturnsGeneratedKeys() {
        DSLContext sql = DSL.using(dataSource, SQLDialect.H2);
        sql.execute(TABLE);
        var id = DSL.field("id", Long.class);
        assertEquals(1, sql.insertInto(DSL.table("boat")).set(DSL.field("name"), "Ada").returningResult(id).fetchOne(id));
        assertEquals(2, sql.meta().getTables("BOAT").get(0).fields().length);
    }

    @Test
    void jdbiReturnsGeneratedKeys() {
        Jdbi jdbi = Jdbi.create(url);
        jdbi.useHandle(handle -> handle.execute(TABLE));
        long id = jdbi.inTransaction(handle -> handle.createUpdate("INSERT INTO boat (name) VALUES (:name)")
                .bind("name", "Ada")
                .executeAndReturnGeneratedKeys("id")
                .mapTo(Long.class)
                .one());
        assertEquals(1, id);
    }

    @Test
    void myBatisMapsRows() throws SQLException {
        Databases.run(dataSource, TABLE);
        Configuration configuration = new Configuration(new Environment("harbor", new JdbcTransactionFactory(), dataSource));
        configuration.addMapper(Boats.class);
        SqlSessionFactory sessions = new SqlSessionFactoryBuilder().build(configuration);
        try (SqlSession session = sessions.openSession()) {
            Boat boat = new Boat();
            boat.name = "Bea";
            session.getMapper(Boats.class).add(boat);
            session.commit();
            assertEquals("Bea", session.getMapper(Boats.class).find(boat.id).name);
        }
    }

    @Test
    void liquibaseFindsDriverAndAppliesChangesForH2() throws Exception {
        new CommandScope("update").addArgumentValue("url", url).addArgumentValue("changelogFile", "changes.sql").execute();
        assertEquals("0", Databases.run(dataSource, "SELECT COUNT(*) FROM boat"));
    }
}
