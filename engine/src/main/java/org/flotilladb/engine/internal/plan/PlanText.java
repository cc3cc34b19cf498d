package org.flotilladb.engine.internal.plan;

import java.util.function.Function;
import java.util.function.Predicate;
import org.flotilladb.engine.internal.h2.CommandTree;
import org.flotilladb.engine.internal.h2.ReplacedExpression;
import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionColumn;
import org.h2.expression.ExpressionList;
import org.h2.expression.ValueExpression;
import org.h2.message.DbException;
import org.h2.table.TableFilter;
import org.h2.value.Value;

/** Stands for any text in a parsed query, while H2 writes the SQL of that query. It never runs. */
final class PlanText extends ReplacedExpression {
    private final String sql;

    PlanText(String sql) {
        this(ValueExpression.NULL, sql);
    }

    private PlanText(Expression replaced, String sql) {
        super(replaced);
        this.sql = sql;
    }

    /** Returns the SQL of an operand, with numbered parameters. */
    static String of(Expression operand) {
        return operand.getEnclosedSQL(new StringBuilder(), DEFAULT_SQL_FLAGS).toString();
    }

    /** The same with another text for each column of one table. */
    static String of(Expression operand, TableFilter filter, Function<ExpressionColumn, String> columns) {
        Expression holder = new ExpressionList(new Expression[] {operand}, false);
        Predicate<Object> owners = each -> !(each instanceof PlanText);
        try {
            CommandTree.replace(
                    holder,
                    owners,
                    each -> each instanceof ExpressionColumn column && column.getTableFilter() == filter
                            ? new PlanText(column, columns.apply(column))
                            : each);
            return of(holder.getSubexpression(0));
        } finally {
            CommandTree.replace(holder, owners, each -> each instanceof PlanText text ? text.original : each);
        }
    }

    @Override
    public Expression getNonAliasExpression() {
        return this;
    }

    @Override
    public boolean needParentheses() {
        return false;
    }

    @Override
    public StringBuilder getUnenclosedSQL(StringBuilder builder, int flags) {
        return builder.append(sql);
    }

    @Override
    public Value getValue(SessionLocal session) {
        throw DbException.getInternalError(sql);
    }
}
