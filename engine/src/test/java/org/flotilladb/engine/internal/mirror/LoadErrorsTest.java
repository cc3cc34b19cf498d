package org.flotilladb.engine.internal.mirror;

import static org.flotilladb.engine.internal.SqlFixture.check;
import static org.flotilladb.engine.internal.SqlFixture.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.SqlDatabase;
import org.flotilladb.engine.SqlSession;
import org.flotilladb.engine.factory.SqlDatabases;
import org.flotilladb.engine.internal.SqlFixture;
import org.flotilladb.engine.internal.codec.CatalogKeys;
import org.flotilladb.engine.keyspace.KeySpace;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.engine.keyspace.StatementTransaction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A mirror that is not complete is not used. */
public class LoadErrorsTest {
    private final SqlFixture fixture = new SqlFixture();

    @AfterEach
    void close() {
        fixture.close();
    }

    @Test
    void openingFailsIfIndexCannotBeLoaded() throws SQLException {
        SqlSession first = fixture.session();
        run(first, "CREATE TABLE T(ID INT PRIMARY KEY)", "INSERT INTO T VALUES (1)");
        AtomicBoolean fails = new AtomicBoolean(true);
        KeySpace failing = failing(fixture.cluster.process(), CatalogKeys.refusedMainColumns(1), fails);
        try (SqlDatabase database = SqlDatabases.open(failing, "main", Map.of())) {
            SQLException e = assertThrows(SQLException.class, () -> fixture.session(database));
            assertEquals("08006", e.getSQLState(), e::toString);
            fails.set(false);
            check(fixture.session(database), "SELECT COUNT(*) FROM FLOTILLA_CHECK() WHERE DAMAGE", "0");
        }
    }

    @Test
    void databaseOpensWithoutTheJavaClassOfAnAlias() throws SQLException {
        SqlSession first = fixture.session();
        run(first, "CREATE FORCE ALIAS MISSING FOR 'missing.Type.method'", "CREATE TABLE T(ID INT PRIMARY KEY)");
        check(fixture.session(), "SELECT COUNT(*) FROM T", "0");
    }

    @Test
    void domainsAreLoadedInDependencyOrder() throws SQLException {
        SqlSession first = fixture.session();
        run(first, "CREATE DOMAIN A AS INT", "CREATE DOMAIN B AS INT", "DROP DOMAIN A", "CREATE DOMAIN A AS B");
        run(first, "CREATE TABLE T(ID A PRIMARY KEY)", "INSERT INTO T VALUES (1)");
        check(fixture.session(), "SELECT ID FROM T", "1");
    }

    /** A key space in which scans from one key fail. */
    private static KeySpace failing(KeySpace keySpace, byte[] key, AtomicBoolean fails) {
        return delegate(KeySpace.class, keySpace, (proxy, method, arguments) -> {
            Object result = method.invoke(keySpace, arguments);
            return !(result instanceof StatementTransaction transaction)
                    ? result
                    : delegate(StatementTransaction.class, transaction, (inner, call, given) -> {
                        if (call.getName().equals("scan") && fails.get() && Arrays.equals((byte[]) given[0], key)) {
                            throw new KeySpaceException(FailureKind.UNAVAILABLE, "no answer");
                        }
                        return call.invoke(transaction, given);
                    });
        });
    }

    private static <T> T delegate(Class<T> type, T to, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, given) -> {
                    try {
                        return handler.invoke(to, method, given);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                }));
    }
}
