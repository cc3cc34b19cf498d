package org.flotilladb.postgres.sql;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.flotilladb.engine.TokenList;
import org.flotilladb.postgres.value.ResultColumn;
import org.flotilladb.postgres.wire.MemoryAccount;
import org.flotilladb.postgres.wire.PgException;
import org.h2.api.ErrorCode;
import org.jspecify.annotations.Nullable;

/**
 * A statement of a client that the database has accepted.
 *
 * @param columns null if it returns no rows
 */
public record DescribedSql(TypedSql sql, @Nullable List<ResultColumn> columns) {
    /** Rewrites and prepares the statement, but does not run it. */
    public static DescribedSql of(
            TokenList written, List<Integer> declaredOids, Connection connection, NameRules rules, MemoryAccount memory)
            throws SQLException {
        boolean isDefinition = StatementKind.of(written) == StatementKind.DEFINITION;
        TokenList tokens = SelectRewriter.rewrite(CastRewriter.rewrite(written, !isDefinition), rules, memory);
        Function<List<String>, List<String>> names = labels -> ColumnNames.of(written, labels, rules);
        try {
            return describe(tokens, declaredOids, connection, names);
        } catch (SQLException e) {
            // Most definitions look for their names only when they run, so the fallback would work for a few of them.
            if (isDefinition) {
                throw e;
            }
            TokenList resolved =
                    NameFallback.resolve(tokens, e, rules, other -> describe(other, declaredOids, connection, names));
            return describe(resolved, declaredOids, connection, names);
        }
    }

    private static DescribedSql describe(
            TokenList tokens,
            List<Integer> declaredOids,
            Connection connection,
            Function<List<String>, List<String>> names)
            throws SQLException {
        ValueSlots slots = new ValueSlots(tokens, StatementKind.of(tokens) != StatementKind.DEFINITION);
        SQLException failedInference = null;
        try {
            slots.infer(connection);
        } catch (SQLException e) {
            if (NameFallback.isMissingName(e) || String.valueOf(e.getSQLState()).matches("(08|40|53|57).*")) {
                throw e;
            }
            // The statement itself gives the better error.
            failedInference = e;
        }
        TypedSql sql = new TypedSql(tokens, declaredOids, slots, false);
        DescribedSql described = null;
        try {
            described = describe(sql, connection, names);
        } catch (SQLException e) {
            if (e.getErrorCode() != ErrorCode.UNKNOWN_DATA_TYPE_1 || !sql.hasUnknownTypes()) {
                throw e;
            }
        }
        if (described == null || (sql.hasUnknownTypes() && described.hasUnknownColumn())) {
            described = describe(new TypedSql(tokens, declaredOids, slots, true), connection, names);
        }
        if (failedInference != null && StatementKind.changesRows(tokens)) {
            throw new PgException(
                    "42P18", "the types of the statement's values are unknown: add casts such as $1::int");
        }
        return described;
    }

    private boolean hasUnknownColumn() {
        return columns != null
                && columns.stream().anyMatch(column -> column.typeName().matches("UNKNOWN.*|NULL.*"));
    }

    private static DescribedSql describe(
            TypedSql sql, Connection connection, Function<List<String>, List<String>> names) throws SQLException {
        try (PreparedStatement prepared = connection.prepareStatement(sql.text())) {
            ResultSetMetaData shape = prepared.getMetaData();
            if (shape == null) {
                return new DescribedSql(sql, null);
            }
            List<String> labels = new ArrayList<>();
            for (int i = 1; i <= shape.getColumnCount(); i++) {
                labels.add(shape.getColumnLabel(i));
            }
            List<ResultColumn> columns = new ArrayList<>();
            for (String name : names.apply(labels)) {
                columns.add(ResultColumn.of(shape, columns.size() + 1, name));
            }
            return new DescribedSql(sql, columns);
        }
    }
}
