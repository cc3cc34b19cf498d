package org.flotilladb.engine.internal.session;

import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.h2.engine.SessionLocal;
import org.h2.value.ExtTypeInfoRow;
import org.h2.value.TypeInfo;
import org.h2.value.Value;
import org.h2.value.ValueArray;
import org.h2.value.ValueRow;
import org.h2.value.ValueToObjectConverter;

/**
 * Converts arrays and rows part by part. H2 would first give the elements of an array a common type, and it converts the later fields of a
 * row to the type of an earlier one. Stateless.
 */
public final class CompositeValues {
    private CompositeValues() {}

    /** @param value an array is an {@code Object[]}, and a row is a {@code List} */
    public static Value of(Object value, TypeInfo type, SessionLocal session) {
        if (value instanceof Object[] elements && type.getValueType() == Value.ARRAY) {
            TypeInfo elementType = (TypeInfo) type.getExtTypeInfo();
            Value[] values = new Value[elements.length];
            for (int i = 0; i < values.length; i++) {
                values[i] = of(elements[i], elementType, session);
            }
            return ValueArray.get(elementType, values, session);
        }
        if (value instanceof List<?> fields && type.getExtTypeInfo() instanceof ExtTypeInfoRow row) {
            Iterator<Map.Entry<String, TypeInfo>> types = row.getFields().iterator();
            Value[] values = new Value[fields.size()];
            for (int i = 0; i < values.length; i++) {
                values[i] = of(fields.get(i), types.next().getValue(), session);
            }
            return ValueRow.get(type, values);
        }
        return ValueToObjectConverter.objectToValue(session, value, Value.UNKNOWN)
                .convertForAssignTo(type, session, null);
    }
}
