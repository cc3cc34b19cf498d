package harbor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.alibaba.druid.pool.DruidDataSource;
import com.baomidou.mybatisplus.annotation.DbType;
import com.baomidou.mybatisplus.core.MybatisConfiguration;
import com.baomidou.mybatisplus.extension.plugins.MybatisPlusInterceptor;
import com.baomidou.mybatisplus.extension.plugins.inner.PaginationInnerInterceptor;
import com.baomidou.mybatisplus.extension.plugins.pagination.Page;
import com.github.pagehelper.PageHelper;
import com.github.pagehelper.PageInterceptor;
import java.sql.SQLException;
import java.util.List;
import java.util.Properties;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.plugin.Interceptor;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** These libraries choose their dialect or driver by the text of the URL. */
class UrlReadersTest {
    private final String url = Databases.newUrl();
    private final DataSource dataSource = Databases.of(url);

    interface Boats {
        @Select("SELECT id FROM boat ORDER BY id")
        List<Integer> all();

        @Select("SELECT id FROM boat ORDER BY id")
        Page<Integer> page(Page<Integer> page);
    }

    @BeforeEach
    void createBoats() throws SQLException {
        Databases.run(dataSource, "CREATE TABLE boat (id INT PRIMARY KEY) AS SELECT X FROM SYSTEM_RANGE(1, 9)");
    }

    private SqlSession open(Configuration configuration, Interceptor plugin) {
        configuration.setEnvironment(new Environment("harbor", new JdbcTransactionFactory(), dataSource));
        configuration.addInterceptor(plugin);
        configuration.addMapper(Boats.class);
        return new SqlSessionFactoryBuilder().build(configuration).openSession();
    }

    @Test
    void myBatisPlusReadsAPage() {
        MybatisPlusInterceptor plugin = new MybatisPlusInterceptor();
        plugin.addInnerInterceptor(new PaginationInnerInterceptor(DbType.H2));
        try (SqlSession session = open(new MybatisConfiguration(), plugin)) {
            Page<Integer> page = session.getMapper(Boats.class).page(Page.of(2, 3));
            assertEquals(List.of(4, 5, 6), page.getRecords());
            assertEquals(9, page.getTotal());
        }
    }

    @Test
    void pageHelperFindsItsDialect() {
        PageInterceptor plugin = new PageInterceptor();
        plugin.setProperties(new Properties());
        try (SqlSession session = open(new Configuration(), plugin)) {
            PageHelper.startPage(2, 3);
            assertEquals(List.of(4, 5, 6), List.copyOf(session.getMapper(Boats.class).all()));
        }
    }

    @Test
    void druidPoolsConnectionsWithItsFilters() throws SQLException {
        DruidDataSource pool = new DruidDataSource();
        pool.setUrl(url);
        pool.setDriverClassName("org.flotilladb.Driver");
        pool.setDbType("h2");
        try (pool) {
            pool.setFilters("stat,wall");
            assertEquals("9", Databases.run(pool, "SELECT COUNT(*) FROM boat"));
        }
    }
}
