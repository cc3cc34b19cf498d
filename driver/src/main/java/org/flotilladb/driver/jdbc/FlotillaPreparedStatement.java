package org.flotilladb.driver.jdbc;

import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.math.BigDecimal;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.sql.Array;
import java.sql.Blob;
import java.sql.Clob;
import java.sql.Connection;
import java.sql.Date;
import java.sql.NClob;
import java.sql.ParameterMetaData;
import java.sql.PreparedStatement;
import java.sql.Ref;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.RowId;
import java.sql.SQLException;
import java.sql.SQLType;
import java.sql.SQLXML;
import java.sql.Statement;
import java.sql.Time;
import java.sql.Timestamp;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Calendar;
import java.util.List;
import java.util.Optional;
import org.h2.api.ErrorCode;
import org.h2.message.DbException;
import org.h2.value.DataType;
import org.h2.value.Value;

/**
 * A prepared statement. If the session moves to another connection of H2, the statement is prepared again and receives
 * the same values.
 */
final class FlotillaPreparedStatement extends AbstractPreparedStatement {
    private static final Object UNSET = new Object();

    /** The largest number of rows of a batch that run together. */
    private static final int MAX_ROWS_TOGETHER = 1000;

    private record Null(int type) {}

    private final String sql;
    private final List<Object[]> batch = new ArrayList<>();
    private PreparedStatement prepared;
    private Object[] values = new Object[8];
    private int count;

    /** Of the statement; -1 before it is needed. */
    private int parameterCount = -1;

    FlotillaPreparedStatement(FlotillaConnection connection, String sql, Maker maker) throws SQLException {
        super(connection, maker);
        this.sql = sql;
        Arrays.fill(values, UNSET);
        prepareKnown(sql);
    }

    @Override
    PreparedStatement on(Connection h2) throws SQLException {
        PreparedStatement now = (PreparedStatement) super.on(h2);
        if (now != prepared) {
            prepared = now;
            now.clearParameters();
            replay(now, values, count);
        }
        return now;
    }

    String sql() {
        return sql;
    }

    private PreparedStatement own() throws SQLException {
        return own(h2());
    }

    private static PreparedStatement own(Statement h2) {
        return (PreparedStatement) h2;
    }

    private static void replay(PreparedStatement to, Object[] values, int count) throws SQLException {
        for (int i = 0; i < count; i++) {
            Object value = values[i];
            if (value instanceof Null none) {
                to.setNull(i + 1, none.type);
            } else if (value != UNSET) {
                to.setObject(i + 1, value);
            }
        }
    }

    private void slot(int parameter, Object value) {
        if (parameter > values.length) {
            int before = values.length;
            values = Arrays.copyOf(values, Math.max(parameter, before * 2));
            Arrays.fill(values, before, values.length, UNSET);
        }
        values[parameter - 1] = value;
        count = Math.max(count, parameter);
    }

    private void remember(int parameter, Object value) {
        slot(parameter, value == null ? new Null(Types.NULL) : value);
    }

    private void rememberNull(int parameter, int type) {
        slot(parameter, new Null(type));
    }

    /** Sets a value of H2, which H2 does not convert again. */
    private void set(int parameter, Value value) throws SQLException {
        own().setObject(parameter, value);
        slot(parameter, value);
    }

    private Connection h2Connection() throws SQLException {
        return own().getConnection();
    }

    private static Reader ascii(InputStream in) {
        return in == null ? null : new InputStreamReader(in, StandardCharsets.US_ASCII.newDecoder());
    }

    private static int valueType(int sqlType) throws SQLException {
        try {
            return DataType.convertSQLTypeToValueType(sqlType);
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    private static int valueType(SQLType sqlType) throws SQLException {
        try {
            return DataType.convertSQLTypeToValueType(sqlType);
        } catch (DbException e) {
            throw e.getSQLException();
        }
    }

    @Override
    public ResultSet executeQuery() throws SQLException {
        return runChecked(sql, h2 -> UpdatableRows.wrap(planned(h2).executeQuery(), h2, this));
    }

    @Override
    public int executeUpdate() throws SQLException {
        return runChecked(sql, h2 -> (int) update(planned(h2), null, _ -> own(h2).executeUpdate()));
    }

    @Override
    public long executeLargeUpdate() throws SQLException {
        return runChecked(sql, h2 -> update(planned(h2), null, _ -> own(h2).executeLargeUpdate()));
    }

    @Override
    public boolean execute() throws SQLException {
        return runChecked(sql, h2 -> planned(h2).execute());
    }

    @Override
    public void clearParameters() throws SQLException {
        own().clearParameters();
        Arrays.fill(values, UNSET);
        count = 0;
    }

    @Override
    public void addBatch() throws SQLException {
        PreparedStatement h2 = own();
        if (parameterCount < 0) {
            parameterCount = h2.getParameterMetaData().getParameterCount();
        }
        for (int i = 0; i < parameterCount; i++) {
            if (i >= count || values[i] == UNSET) {
                throw DbException.getJdbcSQLException(ErrorCode.PARAMETER_NOT_SET_1, "#" + (i + 1));
            }
        }
        batch.add(Arrays.copyOf(values, count));
    }

    @Override
    public void clearBatch() throws SQLException {
        own();
        batch.clear();
    }

    @Override
    public long[] executeLargeBatch() throws SQLException {
        own();
        List<Object[]> rows = List.copyOf(batch);
        batch.clear();
        GeneratedKeys keys = new GeneratedKeys();
        BatchExecution results = new BatchExecution(rows.size());
        for (int from = 0; from < rows.size(); from += MAX_ROWS_TOGETHER) {
            List<Object[]> part = rows.subList(from, Math.min(rows.size(), from + MAX_ROWS_TOGETHER));
            if (part.size() == 1 || !results.runTogether(() -> executeTogether(part, keys))) {
                for (Object[] row : part) {
                    results.run(() -> runChecked(sql, h2 -> execute(own(h2), row, keys)));
                }
            }
        }
        collectedKeys = keys;
        // H2's statement has the values of the last row of the batch and not the current parameters.
        prepared = null;
        return results.counts();
    }

    private Optional<long[]> executeTogether(List<Object[]> rows, GeneratedKeys keys) throws SQLException {
        int before = keys.size();
        Optional<long[]> counts = runTogether(sql, rows.size(), h2 -> {
            keys.truncate(before);
            long[] updated = new long[rows.size()];
            for (int i = 0; i < updated.length; i++) {
                updated[i] = execute(own(h2), rows.get(i), keys);
            }
            return updated;
        });
        if (counts.isEmpty()) {
            keys.truncate(before);
        }
        return counts;
    }

    private long execute(PreparedStatement statement, Object[] row, GeneratedKeys keys) throws SQLException {
        // A parameter that this row does not set must not keep the value of the previous row.
        statement.clearParameters();
        replay(statement, row, row.length);
        long updated = update(planned(statement), null, _ -> statement.executeLargeUpdate());
        keys.add(keysOf(statement));
        return updated;
    }

    @Override
    public void setNull(int a, int b) throws SQLException {
        own().setNull(a, b);
        rememberNull(a, b);
    }

    @Override
    public void setBoolean(int a, boolean b) throws SQLException {
        own().setBoolean(a, b);
        remember(a, b);
    }

    @Override
    public void setByte(int a, byte b) throws SQLException {
        own().setByte(a, b);
        remember(a, b);
    }

    @Override
    public void setShort(int a, short b) throws SQLException {
        own().setShort(a, b);
        remember(a, b);
    }

    @Override
    public void setInt(int a, int b) throws SQLException {
        own().setInt(a, b);
        remember(a, b);
    }

    @Override
    public void setLong(int a, long b) throws SQLException {
        own().setLong(a, b);
        remember(a, b);
    }

    @Override
    public void setFloat(int a, float b) throws SQLException {
        own().setFloat(a, b);
        remember(a, b);
    }

    @Override
    public void setDouble(int a, double b) throws SQLException {
        own().setDouble(a, b);
        remember(a, b);
    }

    @Override
    public void setBigDecimal(int a, BigDecimal b) throws SQLException {
        own().setBigDecimal(a, b);
        remember(a, b);
    }

    @Override
    public void setString(int a, String b) throws SQLException {
        own().setString(a, b);
        remember(a, b);
    }

    @Override
    public void setBytes(int a, byte[] b) throws SQLException {
        set(a, ParameterValues.bytes(b));
    }

    @Override
    public void setDate(int a, Date b) throws SQLException {
        setDate(a, b, null);
    }

    @Override
    public void setTime(int a, Time b) throws SQLException {
        setTime(a, b, null);
    }

    @Override
    public void setTimestamp(int a, Timestamp b) throws SQLException {
        setTimestamp(a, b, null);
    }

    @Override
    public void setAsciiStream(int a, InputStream b, int c) throws SQLException {
        set(a, ParameterValues.clob(a, ascii(b), c));
    }

    @Override
    public void setBinaryStream(int a, InputStream b, int c) throws SQLException {
        set(a, ParameterValues.blob(a, b, c));
    }

    @Override
    public void setObject(int a, Object b, int c) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, valueType(c)));
    }

    @Override
    public void setObject(int a, Object b) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, Value.UNKNOWN));
    }

    @Override
    public void setCharacterStream(int a, Reader b, int c) throws SQLException {
        set(a, ParameterValues.clob(a, b, c));
    }

    @Override
    public void setRef(int a, Ref b) throws SQLException {
        own().setRef(a, b);
        remember(a, b);
    }

    @Override
    public void setBlob(int a, Blob b) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, Value.UNKNOWN));
    }

    @Override
    public void setClob(int a, Clob b) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, Value.UNKNOWN));
    }

    @Override
    public void setArray(int a, Array b) throws SQLException {
        set(a, ParameterValues.array(h2Connection(), b));
    }

    @Override
    public ResultSetMetaData getMetaData() throws SQLException {
        return own(described()).getMetaData();
    }

    @Override
    public void setDate(int a, Date b, Calendar c) throws SQLException {
        set(a, ParameterValues.date(h2Connection(), b, c));
    }

    @Override
    public void setTime(int a, Time b, Calendar c) throws SQLException {
        set(a, ParameterValues.time(h2Connection(), b, c));
    }

    @Override
    public void setTimestamp(int a, Timestamp b, Calendar c) throws SQLException {
        set(a, ParameterValues.timestamp(h2Connection(), b, c));
    }

    @Override
    public void setNull(int a, int b, String c) throws SQLException {
        own().setNull(a, b, c);
        rememberNull(a, b);
    }

    @Override
    public void setURL(int a, URL b) throws SQLException {
        own().setURL(a, b);
        remember(a, b);
    }

    @Override
    public ParameterMetaData getParameterMetaData() throws SQLException {
        return own(described()).getParameterMetaData();
    }

    @Override
    public void setRowId(int a, RowId b) throws SQLException {
        own().setRowId(a, b);
        remember(a, b);
    }

    @Override
    public void setNString(int a, String b) throws SQLException {
        own().setNString(a, b);
        remember(a, b);
    }

    @Override
    public void setNCharacterStream(int a, Reader b, long c) throws SQLException {
        set(a, ParameterValues.clob(a, b, c));
    }

    @Override
    public void setNClob(int a, NClob b) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, Value.UNKNOWN));
    }

    @Override
    public void setClob(int a, Reader b, long c) throws SQLException {
        set(a, ParameterValues.clob(a, b, c));
    }

    @Override
    public void setBlob(int a, InputStream b, long c) throws SQLException {
        set(a, ParameterValues.blob(a, b, c));
    }

    @Override
    public void setNClob(int a, Reader b, long c) throws SQLException {
        set(a, ParameterValues.clob(a, b, c));
    }

    @Override
    public void setSQLXML(int a, SQLXML b) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, Value.UNKNOWN));
    }

    @Override
    public void setObject(int a, Object b, int c, int d) throws SQLException {
        setObject(a, b, c);
    }

    @Override
    public void setAsciiStream(int a, InputStream b, long c) throws SQLException {
        set(a, ParameterValues.clob(a, ascii(b), c));
    }

    @Override
    public void setBinaryStream(int a, InputStream b, long c) throws SQLException {
        set(a, ParameterValues.blob(a, b, c));
    }

    @Override
    public void setCharacterStream(int a, Reader b, long c) throws SQLException {
        set(a, ParameterValues.clob(a, b, c));
    }

    @Override
    public void setAsciiStream(int a, InputStream b) throws SQLException {
        set(a, ParameterValues.clob(a, ascii(b), -1));
    }

    @Override
    public void setBinaryStream(int a, InputStream b) throws SQLException {
        set(a, ParameterValues.blob(a, b, -1));
    }

    @Override
    public void setCharacterStream(int a, Reader b) throws SQLException {
        set(a, ParameterValues.clob(a, b, -1));
    }

    @Override
    public void setNCharacterStream(int a, Reader b) throws SQLException {
        set(a, ParameterValues.clob(a, b, -1));
    }

    @Override
    public void setClob(int a, Reader b) throws SQLException {
        set(a, ParameterValues.clob(a, b, -1));
    }

    @Override
    public void setBlob(int a, InputStream b) throws SQLException {
        set(a, ParameterValues.blob(a, b, -1));
    }

    @Override
    public void setNClob(int a, Reader b) throws SQLException {
        set(a, ParameterValues.clob(a, b, -1));
    }

    @Override
    public void setObject(int a, Object b, SQLType c, int d) throws SQLException {
        setObject(a, b, c);
    }

    @Override
    public void setObject(int a, Object b, SQLType c) throws SQLException {
        set(a, ParameterValues.object(h2Connection(), a, b, valueType(c)));
    }
}
