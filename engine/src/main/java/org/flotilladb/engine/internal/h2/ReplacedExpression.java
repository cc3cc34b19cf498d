package org.flotilladb.engine.internal.h2;

import org.h2.engine.SessionLocal;
import org.h2.expression.Expression;
import org.h2.expression.ExpressionVisitor;
import org.h2.table.ColumnResolver;
import org.h2.table.TableFilter;
import org.h2.value.TypeInfo;

/** Stands in a plan for an expression of H2, and computes its value in another way. The original answers all other questions. */
public abstract class ReplacedExpression extends Expression {
    protected final Expression original;

    protected ReplacedExpression(Expression original) {
        this.original = original;
    }

    /** Code that inspects a plan, such as the push-down, gets the original. */
    @Override
    public Expression getNonAliasExpression() {
        return original;
    }

    @Override
    public TypeInfo getType() {
        return original.getType();
    }

    @Override
    public void mapColumns(ColumnResolver resolver, int level, int state) {
        original.mapColumns(resolver, level, state);
    }

    @Override
    public Expression optimize(SessionLocal session) {
        return original.optimize(session);
    }

    @Override
    public void setEvaluatable(TableFilter filter, boolean value) {
        original.setEvaluatable(filter, value);
    }

    @Override
    public boolean needParentheses() {
        return original.needParentheses();
    }

    @Override
    public StringBuilder getUnenclosedSQL(StringBuilder builder, int flags) {
        return original.getUnenclosedSQL(builder, flags);
    }

    @Override
    public StringBuilder getWhenSQL(StringBuilder builder, int flags) {
        return original.getWhenSQL(builder, flags);
    }

    @Override
    public boolean isWhenConditionOperand() {
        return original.isWhenConditionOperand();
    }

    @Override
    public void updateAggregate(SessionLocal session, int stage) {
        original.updateAggregate(session, stage);
    }

    @Override
    public boolean isEverything(ExpressionVisitor visitor) {
        return original.isEverything(visitor);
    }

    @Override
    public int getCost() {
        return original.getCost();
    }

    @Override
    public void createIndexConditions(SessionLocal session, TableFilter filter) {
        original.createIndexConditions(session, filter);
    }

    @Override
    public String getAlias(SessionLocal session, int column) {
        return original.getAlias(session, column);
    }

    @Override
    public String getColumnNameForView(SessionLocal session, int column, boolean isCte) {
        return original.getColumnNameForView(session, column, isCte);
    }

    @Override
    public int getSubexpressionCount() {
        return original.getSubexpressionCount();
    }

    @Override
    public Expression getSubexpression(int index) {
        return original.getSubexpression(index);
    }
}
