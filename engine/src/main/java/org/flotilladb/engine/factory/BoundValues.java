package org.flotilladb.engine.factory;

import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import org.flotilladb.engine.internal.h2.H2Statements;
import org.h2.expression.ParameterInterface;
import org.h2.value.Value;

/** The values that the parameters of a statement of H2 had at one moment. H2 has read their streams already. Immutable. */
public final class BoundValues {
    /** Null for a parameter without a value. */
    private final Value[] values;

    private BoundValues(Value[] values) {
        this.values = values;
    }

    public static BoundValues of(PreparedStatement h2) {
        List<? extends ParameterInterface> parameters = H2Statements.parameters(h2);
        return new BoundValues(parameters.stream()
                .map(each -> each.isValueSet() ? each.getParamValue() : null)
                .toArray(Value[]::new));
    }

    /** Gives a statement with the same text these values, and no others. */
    public void bind(PreparedStatement h2) throws SQLException {
        h2.clearParameters();
        for (int i = 0; i < values.length; i++) {
            if (values[i] != null) {
                h2.setObject(i + 1, values[i]);
            }
        }
    }
}
