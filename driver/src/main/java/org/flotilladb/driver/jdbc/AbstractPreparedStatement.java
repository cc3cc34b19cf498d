package org.flotilladb.driver.jdbc;

import java.io.InputStream;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;

/** The base class of prepared statements. It rejects the methods with an SQL text. */
abstract class AbstractPreparedStatement extends FlotillaStatement implements PreparedStatement {
    AbstractPreparedStatement(FlotillaConnection connection, Maker maker) throws SQLException {
        super(connection, maker);
    }

    @Override
    @Deprecated
    public void setUnicodeStream(int a, InputStream b, int c) throws SQLException {
        throw new SQLFeatureNotSupportedException(
                "Streams of this kind are not supported: use setCharacterStream.", "HYC00");
    }

    private static SQLException sqlNotAllowed() {
        return new SQLException(
                "A prepared statement already has its SQL: use the methods without it.", "90130", 90130);
    }

    @Override
    public ResultSet executeQuery(String text) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public int executeUpdate(String text) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public int executeUpdate(String text, int b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public int executeUpdate(String text, int[] b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public int executeUpdate(String text, String[] b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public boolean execute(String text) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public boolean execute(String text, int b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public boolean execute(String text, int[] b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public boolean execute(String text, String[] b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public long executeLargeUpdate(String text) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public long executeLargeUpdate(String text, int b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public long executeLargeUpdate(String text, int[] b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public long executeLargeUpdate(String text, String[] b) throws SQLException {
        throw sqlNotAllowed();
    }

    @Override
    public void addBatch(String text) throws SQLException {
        throw sqlNotAllowed();
    }
}
