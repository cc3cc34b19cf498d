package org.flotilladb.driver.session;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.RowIdLifetime;
import java.sql.SQLException;
import java.util.Arrays;
import org.h2.jdbc.JdbcConnection;
import org.h2.jdbc.JdbcResultSet;
import org.h2.result.ResultInterface;
import org.h2.value.Value;
import org.h2.value.ValueToObjectConverter;
import org.jspecify.annotations.Nullable;

/** H2's connection on a session at a node, which also answers the calls of its metadata. */
final class RemoteConnection extends JdbcConnection {

    private final RemoteCalls calls;
    private final String catalog;

    RemoteConnection(H2SessionMethods session, RemoteCalls calls, String user, String catalog) {
        super(ForwardingSessions.of(session), user, "");
        this.calls = calls;
        this.catalog = catalog;
    }

    /** H2 would run a query for the metadata of the first result. */
    @Override
    public String getCatalog() {
        return catalog;
    }

    @Override
    public DatabaseMetaData getMetaData() {
        return (DatabaseMetaData) Proxy.newProxyInstance(
                RemoteConnection.class.getClassLoader(),
                new Class<?>[] {DatabaseMetaData.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "getConnection" -> this;
                    case "getRowIdLifetime" -> RowIdLifetime.ROWID_UNSUPPORTED;
                    case "isWrapperFor" -> ((Class<?>) arguments[0]).isInstance(proxy);
                    case "unwrap" -> ((Class<?>) arguments[0]).cast(proxy);
                    case "equals" -> proxy == arguments[0];
                    case "hashCode" -> System.identityHashCode(proxy);
                    case "toString" -> "metadata of " + catalog;
                    default -> ask(method, arguments == null ? new Object[0] : arguments);
                });
    }

    private @Nullable Object ask(Method method, Object[] arguments) throws SQLException {
        ResultInterface rows = calls.metadata(
                method.getName(),
                Arrays.stream(arguments)
                        .map(each -> each instanceof int[] numbers
                                ? Arrays.stream(numbers).boxed().toArray()
                                : each)
                        .map(each -> ValueToObjectConverter.objectToValue(getSession(), each, Value.UNKNOWN))
                        .toArray(Value[]::new));
        if (method.getReturnType() == ResultSet.class) {
            return new JdbcResultSet(this, null, null, rows, 0, true, false, false);
        }
        rows.next();
        return ValueToObjectConverter.valueToDefaultObject(rows.currentRow()[0], this, true);
    }
}
