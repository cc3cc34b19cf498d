package org.flotilladb.server.cli.shell.output;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.List;
import javax.sql.rowset.CachedRowSet;
import javax.sql.rowset.RowSetMetaDataImpl;
import javax.sql.rowset.RowSetProvider;

/**
 * Rows of text that the shell has put together, such as the columns of a table.
 *
 * @param notes the lines below the rows
 */
public record TextListing(String title, List<String> labels, List<List<String>> rows, List<String> notes) {

    public TextListing(List<String> labels, List<List<String>> rows) {
        this("", labels, rows, List.of());
    }

    /** All formats read a result set. */
    ResultSet result() throws SQLException {
        RowSetMetaDataImpl columns = new RowSetMetaDataImpl();
        columns.setColumnCount(labels.size());
        for (int i = 1; i <= labels.size(); i++) {
            columns.setColumnLabel(i, labels.get(i - 1));
            columns.setColumnType(i, Types.VARCHAR);
            columns.setColumnTypeName(i, "VARCHAR");
        }
        CachedRowSet result = RowSetProvider.newFactory().createCachedRowSet();
        result.setMetaData(columns);
        for (List<String> row : rows) {
            result.afterLast();
            result.moveToInsertRow();
            for (int i = 1; i <= labels.size(); i++) {
                result.updateString(i, row.get(i - 1));
            }
            result.insertRow();
            result.moveToCurrentRow();
        }
        result.beforeFirst();
        return result;
    }
}
