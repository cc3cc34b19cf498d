package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.List;
import org.flotilladb.engine.internal.codec.RowCodec;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.engine.Constants;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueBoolean;
import org.h2.value.ValueNull;

/**
 * An expression over the columns of one row. The factory methods check the types, for the compiler and for the decoder alike.
 *
 * <p>An operand that can fail is evaluated even if it cannot change the result. H2 may choose another order, and a row for which any order
 * fails must reach H2. Immutable.
 */
final class RowExpression {
    /** The position of a constant is its code in a program. */
    enum Operator {
        COLUMN,
        CONSTANT,
        PLUS,
        MINUS,
        MULTIPLY,
        DIVIDE,
        EQUAL,
        LESS,
        NOT_DISTINCT,
        /** Whether the first operand equals one of the others. */
        IN,
        IS_NULL,
        NOT,
        AND,
        OR,
        /** The second operand is a constant, see {@link LikePattern}. */
        LIKE,
        ILIKE
    }

    /** The type of a column whose values a program can only copy and test for NULL. */
    static final int OPAQUE = 0xff;

    static final int MAX_NODES = 256;
    static final int MAX_DEPTH = 32;

    private static final List<Operator> OPERATORS = List.of(Operator.values());
    private static final List<Operator> ARITHMETIC =
            List.of(Operator.PLUS, Operator.MINUS, Operator.MULTIPLY, Operator.DIVIDE);

    private final Operator operator;
    private final int type;
    private final int column;
    private final Value constant;
    private final RowExpression[] operands;
    private final int nodeCount;
    private final int depth;
    private final LikePattern pattern;
    /** Only arithmetic can fail in H2. */
    private final boolean canFail;

    private RowExpression(Operator operator, int type, int column, Value constant, List<RowExpression> operands) {
        this.operator = operator;
        this.type = type;
        this.column = column;
        this.constant = constant;
        this.operands = operands.toArray(new RowExpression[0]);
        this.pattern = operator == Operator.LIKE || operator == Operator.ILIKE
                ? new LikePattern(operands.get(1).constant.getString(), operator == Operator.ILIKE)
                : null;
        int nodes = 1;
        int below = 0;
        for (RowExpression operand : operands) {
            nodes += operand.nodeCount;
            below = Math.max(below, operand.depth);
        }
        this.canFail = ARITHMETIC.contains(operator) || operands.stream().anyMatch(each -> each.canFail);
        this.nodeCount = nodes;
        this.depth = below + 1;
        require(nodeCount <= MAX_NODES && depth <= MAX_DEPTH, "an expression that is too large");
    }

    static RowExpression column(long column, int type) {
        require(column >= 0 && column < Constants.MAX_COLUMNS, "an invalid column number");
        require(type == OPAQUE || ProgramValues.isReadable(type), "a column of an unsupported type");
        return new RowExpression(Operator.COLUMN, type, (int) column, null, List.of());
    }

    static RowExpression constant(Value value) {
        require(ProgramValues.isReadable(value.getValueType()), "a constant of an unsupported type");
        return new RowExpression(Operator.CONSTANT, value.getValueType(), 0, value, List.of());
    }

    static RowExpression condition(Operator operator, RowExpression... operands) {
        return of(operator, Value.BOOLEAN, List.of(operands));
    }

    /** @param type of the result; arithmetic converts its operands to it */
    static RowExpression of(Operator operator, int type, List<RowExpression> operands) {
        int count = operands.size();
        boolean isValid = switch (operator) {
            case COLUMN, CONSTANT -> false;
            case PLUS, MINUS, MULTIPLY -> count == 2 && ProgramValues.isExactNumber(type) && areExact(operands);
            // The scale of a NUMERIC quotient depends on the declared types.
            case DIVIDE ->
                count == 2 && (ProgramValues.isSmallInteger(type) || type == Value.BIGINT) && areExact(operands);
            case EQUAL, LESS, NOT_DISTINCT ->
                count == 2 && type == Value.BOOLEAN && (haveOneType(operands) || areNumbers(operands));
            // H2 converts a list to one type, which may round if the list has floating-point numbers.
            case IN -> count >= 2 && type == Value.BOOLEAN && (haveOneType(operands) || areExact(operands));
            case LIKE, ILIKE ->
                count == 2
                        && type == Value.BOOLEAN
                        && operands.get(1).isConstant()
                        && operands.stream().allMatch(each -> each.type == Value.VARCHAR);
            case IS_NULL -> count == 1 && type == Value.BOOLEAN;
            case NOT -> count == 1 && type == Value.BOOLEAN && operands.get(0).isCondition();
            case AND, OR ->
                count >= 2 && type == Value.BOOLEAN && operands.stream().allMatch(RowExpression::isCondition);
        };
        require(isValid, "an operator with unsupported operands");
        return new RowExpression(operator, type, 0, null, operands);
    }

    private static boolean areExact(List<RowExpression> operands) {
        return operands.stream().allMatch(each -> each.type == Value.NULL || ProgramValues.isExactNumber(each.type));
    }

    private static boolean areNumbers(List<RowExpression> operands) {
        return operands.stream().allMatch(each -> ProgramValues.isNumber(each.type));
    }

    private static boolean haveOneType(List<RowExpression> operands) {
        int common = Value.NULL;
        for (RowExpression operand : operands) {
            if (operand.type != Value.NULL) {
                if (common != Value.NULL && common != operand.type) {
                    return false;
                }
                common = operand.type;
            }
        }
        return common != OPAQUE;
    }

    int type() {
        return type;
    }

    int nodeCount() {
        return nodeCount;
    }

    boolean isCondition() {
        return type == Value.BOOLEAN || type == Value.NULL;
    }

    boolean isAlwaysTrue() {
        return ValueBoolean.TRUE.equals(constant);
    }

    boolean isConstant() {
        return operator == Operator.CONSTANT;
    }

    // ---- evaluation -------------------------------------------------------------------------------------------------

    /** Throws if H2 might fail for this row, or if a value is outside the limits. */
    Value evaluate(RowColumns row) {
        return switch (operator) {
            case COLUMN -> row.value(column, type);
            case CONSTANT -> constant;
            case PLUS, MINUS, MULTIPLY, DIVIDE -> calculate(row);
            case EQUAL, LESS, NOT_DISTINCT -> compare(operands[0].evaluate(row), operands[1].evaluate(row));
            case IN -> isInList(row);
            case IS_NULL -> ValueBoolean.get(operands[0].isNull(row));
            case LIKE, ILIKE -> isLike(operands[0].evaluate(row));
            case NOT -> negate(operands[0].evaluate(row));
            case AND -> combine(row, ValueBoolean.FALSE);
            case OR -> combine(row, ValueBoolean.TRUE);
        };
    }

    boolean isNull(RowColumns row) {
        return operator == Operator.COLUMN ? row.isNull(column) : evaluate(row) == ValueNull.INSTANCE;
    }

    /** Returns false if the caller must {@link #evaluate} this expression. */
    boolean readsSmallDecimal(RowColumns row, RowColumns.SmallDecimal target) {
        return operator == Operator.COLUMN && type == Value.NUMERIC && row.readsSmallDecimal(column, target);
    }

    /** Appends the encoded value for a row. */
    void copy(RowColumns row, RowWriter out) {
        if (operator == Operator.COLUMN) {
            row.copy(column, type, out);
        } else {
            RowCodec.write(out, evaluate(row));
        }
    }

    private Value calculate(RowColumns row) {
        Value left = operands[0].evaluate(row).convertTo(type);
        Value right = operands[1].evaluate(row).convertTo(type);
        if (left == ValueNull.INSTANCE || right == ValueNull.INSTANCE) {
            return ValueNull.INSTANCE;
        }
        return ProgramValues.limited(
                switch (operator) {
                    case PLUS -> left.add(right);
                    case MINUS -> left.subtract(right);
                    case MULTIPLY -> left.multiply(right);
                    default -> left.divide(right, TypeInfo.getTypeInfo(type));
                });
    }

    private Value compare(Value left, Value right) {
        if (operator != Operator.NOT_DISTINCT && (left == ValueNull.INSTANCE || right == ValueNull.INSTANCE)) {
            return ValueNull.INSTANCE;
        }
        int order = ProgramValues.compare(left, right);
        return ValueBoolean.get(operator == Operator.LESS ? order < 0 : order == 0);
    }

    private Value isInList(RowColumns row) {
        Value wanted = operands[0].evaluate(row);
        Value result = ValueBoolean.FALSE;
        for (int i = 1; i < operands.length; i++) {
            result = combine(result, compare(wanted, operands[i].evaluate(row)), ValueBoolean.TRUE);
        }
        return result;
    }

    private Value isLike(Value text) {
        return text == ValueNull.INSTANCE ? text : ValueBoolean.get(pattern.matches(text.getString()));
    }

    private static Value negate(Value condition) {
        return condition == ValueNull.INSTANCE ? condition : ValueBoolean.get(!condition.isTrue());
    }

    private Value combine(RowColumns row, Value decisive) {
        Value result = operands[0].evaluate(row);
        for (int i = 1; i < operands.length; i++) {
            if (result != decisive || operands[i].canFail) {
                result = combine(result, operands[i].evaluate(row), decisive);
            }
        }
        return result;
    }

    /** @param decisive FALSE for AND, TRUE for OR */
    private static Value combine(Value left, Value right, Value decisive) {
        if (left == decisive || right == decisive) {
            return decisive;
        }
        return left == ValueNull.INSTANCE ? left : right;
    }

    // ---- encoding ---------------------------------------------------------------------------------------------------

    void encode(RowWriter out) {
        out.write(OPERATORS.indexOf(operator));
        if (operator == Operator.CONSTANT) {
            RowCodec.write(out, constant);
            return;
        }
        out.write(type);
        out.number(operator == Operator.COLUMN ? column : operands.length);
        for (RowExpression operand : operands) {
            operand.encode(out);
        }
    }

    static RowExpression decode(RowReader in) {
        return decode(in, 1);
    }

    private static RowExpression decode(RowReader in, int depth) {
        int code = in.next();
        require(code < OPERATORS.size(), "an unknown operator");
        require(depth <= MAX_DEPTH, "an expression that is too large");
        Operator operator = OPERATORS.get(code);
        if (operator == Operator.CONSTANT) {
            return constant(ProgramValues.read(in));
        }
        int type = in.next();
        if (operator == Operator.COLUMN) {
            return column(in.number(), type);
        }
        List<RowExpression> operands = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            operands.add(decode(in, depth + 1));
        }
        return of(operator, type, operands);
    }
}
