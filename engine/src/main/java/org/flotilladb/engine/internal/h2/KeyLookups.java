package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.List;
import org.h2.command.query.Query;
import org.h2.command.query.Select;
import org.h2.expression.condition.Comparison;
import org.h2.index.Index;
import org.h2.index.IndexCondition;
import org.h2.index.QueryExpressionIndex;
import org.h2.index.RecursiveIndex;
import org.h2.table.Column;
import org.h2.table.TableFilter;
import org.h2.value.TypeInfo;
import org.h2.value.Value;

/** Recognizes a planned query that reads one row by a unique key, also through views. It needs no care for its result. Stateless. */
public final class KeyLookups {
    private KeyLookups() {}

    public static boolean isLookup(Query query) {
        TableFilter filter = query instanceof Select select ? select.getTopTableFilter() : null;
        if (filter == null || filter.getJoin() != null || filter.getNestedJoin() != null || filter.getIndex() == null) {
            return false;
        }
        List<IndexCondition> conditions = H2Queries.indexConditions(filter);
        if (!conditions.stream().allMatch(KeyLookups::isEquality)) {
            return false;
        }
        Index index = filter.getIndex();
        if (index instanceof QueryExpressionIndex view) {
            return !(view instanceof RecursiveIndex) && isLookup(view.getQuery());
        }
        return index.getUniqueColumnCount() > 0
                && Arrays.stream(index.getColumns(), 0, index.getUniqueColumnCount())
                        .allMatch(column -> conditions.stream().anyMatch(each -> selectsOneValue(each, column)));
    }

    public static boolean isEquality(IndexCondition condition) {
        return condition.getCompareType() == Comparison.EQUAL
                || condition.getCompareType() == Comparison.EQUAL_NULL_SAFE;
    }

    /** Whether two types compare without a conversion, so that a value of one equals at most one value of the other. */
    public static boolean areAlike(TypeInfo one, TypeInfo other) {
        int type = one.getValueType();
        return SearchValues.isInteger(type)
                ? SearchValues.isInteger(other.getValueType())
                : type == other.getValueType() && type != Value.ROW && type != Value.ARRAY && type != Value.ENUM;
    }

    /** A unique index may have many rows with NULL. */
    private static boolean selectsOneValue(IndexCondition equality, Column column) {
        return column.equals(equality.getColumn())
                && (equality.getCompareType() == Comparison.EQUAL || !column.isNullable());
    }
}
