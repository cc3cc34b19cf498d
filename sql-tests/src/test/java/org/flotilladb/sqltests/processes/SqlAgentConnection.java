package org.flotilladb.sqltests.processes;

import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/**
 * A JDBC connection in the process of a {@link SqlAgent}. It supports the methods that the workloads of histories need:
 * single statements with parameters, and the first column of their rows as text. Used by one thread.
 */
public final class SqlAgentConnection implements AutoCloseable {
    private final Socket socket;
    private final ObjectOutputStream out;
    private final ObjectInputStream in;

    private SqlAgentConnection(Socket socket) throws IOException {
        this.socket = socket;
        socket.setTcpNoDelay(true);
        out = new ObjectOutputStream(socket.getOutputStream());
        out.flush();
        in = new ObjectInputStream(socket.getInputStream());
    }

    /** Connects to the application at this port. */
    public static Connection open(int port) throws SQLException {
        try {
            SqlAgentConnection agent = new SqlAgentConnection(new Socket("127.0.0.1", port));
            return proxy(Connection.class, agent::onConnection);
        } catch (IOException e) {
            throw new SQLException("no application answers on port " + port + ": " + e.getMessage(), "08001", e);
        }
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private Object ask(Object... request) throws SQLException {
        Object[] answer;
        try {
            out.writeObject(request);
            out.reset();
            out.flush();
            answer = (Object[]) in.readObject();
        } catch (IOException | ClassNotFoundException e) {
            throw new SQLException("the application has failed during a statement: " + e, "08006", e);
        }
        if (answer.length == 2) {
            throw new SQLException((String) answer[1], (String) answer[0]);
        }
        return answer[0];
    }

    private Object onConnection(Object proxy, Method method, Object[] arguments) throws SQLException {
        return switch (method.getName()) {
            case "prepareStatement" -> statement(PreparedStatement.class, (String) arguments[0]);
            case "createStatement" -> statement(Statement.class, null);
            case "close" -> {
                close();
                yield null;
            }
            case "setAutoCommit", "setTransactionIsolation" -> ask(method.getName(), arguments[0]);
            case "getTransactionIsolation", "commit", "rollback" -> ask(method.getName());
            default -> throw unsupported(method);
        };
    }

    private static UnsupportedOperationException unsupported(Method method) {
        return new UnsupportedOperationException("the connection to another process has no " + method);
    }

    private <T extends Statement> T statement(Class<T> type, String sql) {
        List<Object> parameters = new ArrayList<>();
        return proxy(type, (proxy, method, arguments) -> {
            switch (method.getName()) {
                case "setObject" -> {
                    int index = (Integer) arguments[0];
                    while (parameters.size() < index) {
                        parameters.add(null);
                    }
                    parameters.set(index - 1, arguments[1]);
                    return null;
                }
                case "close" -> {
                    return null;
                }
                case "execute", "executeUpdate", "executeQuery" -> {
                    List<Object> request = new ArrayList<>(List.of("run", sql != null ? sql : arguments[0]));
                    request.addAll(parameters);
                    Object answer = ask(request.toArray());
                    return method.getName().equals("execute")
                            ? (Object) (answer instanceof String[])
                            : answer instanceof String[] values ? rows(values) : answer;
                }
                default -> throw unsupported(method);
            }
        });
    }

    private static ResultSet rows(String[] values) {
        int[] at = {-1};
        return proxy(ResultSet.class, (proxy, method, arguments) -> switch (method.getName()) {
            case "next" -> ++at[0] < values.length;
            case "getString" -> values[at[0]];
            case "close" -> null;
            default -> throw unsupported(method);
        });
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // The connection is not used again.
        }
    }
}
