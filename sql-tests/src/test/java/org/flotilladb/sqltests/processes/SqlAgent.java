package org.flotilladb.sqltests.processes;

import java.io.EOFException;
import java.io.IOException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * An application process that runs SQL statements for a test. Tests connect to it with {@link SqlAgentConnection}, so
 * that one test can use the clients of several applications. Each socket is one JDBC connection.
 */
public final class SqlAgent {
    private SqlAgent() {}

    /** @param args the JDBC URL, and the port for statements */
    public static void main(String[] args) throws Exception {
        try (ServerSocket server =
                new ServerSocket(Integer.parseInt(args[1]), 100, InetAddress.getByName("127.0.0.1"))) {
            while (true) {
                Socket socket = server.accept();
                Thread thread = new Thread(() -> serve(socket, args[0]), "agent");
                thread.setDaemon(true);
                thread.start();
            }
        }
    }

    private static void serve(Socket socket, String url) {
        try (socket;
                ObjectOutputStream out = new ObjectOutputStream(socket.getOutputStream())) {
            socket.setTcpNoDelay(true);
            out.flush();
            ObjectInputStream in = new ObjectInputStream(socket.getInputStream());
            Connection[] connection = new Connection[1];
            Map<String, PreparedStatement> statements = new HashMap<>();
            try {
                while (true) {
                    Object[] request = (Object[]) in.readObject();
                    out.writeObject(answer(connection, url, statements, request));
                    out.reset();
                    out.flush();
                }
            } finally {
                if (connection[0] != null) {
                    connection[0].close();
                }
            }
        } catch (EOFException e) {
            // The client has closed its connection.
        } catch (IOException | SQLException | ClassNotFoundException e) {
            System.err.println("a client was lost: " + e);
        }
    }

    /** A result, or the SQLState and message of an error. */
    private static Object[] answer(
            Connection[] connection, String url, Map<String, PreparedStatement> statements, Object[] request) {
        try {
            if (connection[0] == null) {
                connection[0] = DriverManager.getConnection(url);
            }
            return new Object[] {run(connection[0], statements, request)};
        } catch (SQLException e) {
            return new Object[] {e.getSQLState(), e.getMessage()};
        }
    }

    private static Object run(Connection connection, Map<String, PreparedStatement> statements, Object[] request)
            throws SQLException {
        switch ((String) request[0]) {
            case "setAutoCommit" -> connection.setAutoCommit((Boolean) request[1]);
            case "setTransactionIsolation" -> connection.setTransactionIsolation((Integer) request[1]);
            case "getTransactionIsolation" -> {
                return connection.getTransactionIsolation();
            }
            case "commit" -> connection.commit();
            case "rollback" -> connection.rollback();
            default -> {
                return execute(connection, statements, request);
            }
        }
        return null;
    }

    /** Returns the update count, or the first column of all rows. */
    private static Object execute(Connection connection, Map<String, PreparedStatement> statements, Object[] request)
            throws SQLException {
        String sql = (String) request[1];
        PreparedStatement statement = statements.get(sql);
        if (statement == null) {
            statement = connection.prepareStatement(sql);
            statements.put(sql, statement);
        }
        for (int i = 2; i < request.length; i++) {
            statement.setObject(i - 1, request[i]);
        }
        if (!statement.execute()) {
            return statement.getUpdateCount();
        }
        List<String> values = new ArrayList<>();
        try (ResultSet rows = statement.getResultSet()) {
            while (rows.next()) {
                values.add(rows.getString(1));
            }
        }
        return values.toArray(new String[0]);
    }
}
