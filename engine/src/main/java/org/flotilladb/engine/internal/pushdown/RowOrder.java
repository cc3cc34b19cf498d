package org.flotilladb.engine.internal.pushdown;

import static org.flotilladb.engine.internal.pushdown.UnsupportedProgramException.require;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.flotilladb.engine.internal.codec.RowReader;
import org.flotilladb.engine.internal.codec.RowWriter;
import org.h2.result.SortOrder;
import org.h2.value.Value;
import org.h2.value.ValueNull;

/** The order of a program that returns only its first {@code count} rows. */
record RowOrder(List<Key> keys, int count) implements Comparator<Value[]> {
    private static final int MAX_COUNT = 2048;

    /** @param sortType the flags of {@link SortOrder}, with the place of NULL */
    record Key(RowExpression value, int sortType) {}

    RowOrder {
        require(count > 0 && count <= MAX_COUNT, "an invalid number of rows");
        require(
                keys.stream().allMatch(key -> ProgramValues.isComparable(key.value.type())),
                "an order by an unsupported type");
    }

    Value[] evaluate(RowColumns row) {
        Value[] values = new Value[keys.size()];
        for (int i = 0; i < values.length; i++) {
            values[i] = keys.get(i).value.evaluate(row);
        }
        return values;
    }

    @Override
    public int compare(Value[] left, Value[] right) {
        for (int i = 0; i < left.length; i++) {
            int sortType = keys.get(i).sortType;
            boolean hasNull = left[i] == ValueNull.INSTANCE || right[i] == ValueNull.INSTANCE;
            int order = ProgramValues.compare(left[i], right[i]);
            if (order != 0) {
                return (sortType & (hasNull ? SortOrder.NULLS_LAST : SortOrder.DESCENDING)) == 0 ? order : -order;
            }
        }
        return 0;
    }

    void encode(RowWriter out) {
        out.number(count);
        out.number(keys.size());
        for (Key key : keys) {
            key.value.encode(out);
            out.write(key.sortType);
        }
    }

    static RowOrder decode(RowReader in) {
        int count = (int) in.number();
        List<Key> keys = new ArrayList<>();
        for (int left = in.count(); left > 0; left--) {
            keys.add(new Key(RowExpression.decode(in), in.next()));
        }
        return new RowOrder(keys, count);
    }
}
