package org.flotilladb.postgres.sql;

import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.flotilladb.engine.postgres.PgType;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.value.WireType;
import org.jspecify.annotations.Nullable;

/**
 * A column of a table or a view.
 *
 * @param shown the name that a client sees
 * @param type null if only Flotilla has it
 */
record KnownColumn(
        String stored,
        String shown,
        @Nullable WireType type,
        int modifier,
        int precision,
        int scale,
        boolean isIdentity) {
    private static final int UNLIMITED = 1_000_000_000;

    static List<KnownColumn> of(ResultSetMetaData shape, NameRules rules) throws SQLException {
        Set<String> names = new HashSet<>();
        for (int i = 1; i <= shape.getColumnCount(); i++) {
            names.add(shape.getColumnLabel(i));
        }
        List<KnownColumn> columns = new ArrayList<>();
        for (int i = 1; i <= shape.getColumnCount(); i++) {
            // H2 stores text as a VARCHAR without a limit.
            boolean isText = shape.getColumnType(i) == Types.VARCHAR && shape.getPrecision(i) == UNLIMITED;
            String name = shape.getColumnLabel(i);

            columns.add(new KnownColumn(
                    name,
                    rules.shown(name, names),
                    isText ? WireType.TEXT : WireType.of(shape, i),
                    ResultColumn.of(shape, i, name).modifier(),
                    shape.getPrecision(i),
                    shape.getScale(i),
                    shape.isAutoIncrement(i)));
        }
        return columns;
    }

    boolean has(PgType scalar) {
        return WireType.of(scalar).equals(type);
    }

    String sql() {
        return NameRules.quoted(stored);
    }
}
