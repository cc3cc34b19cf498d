package org.flotilladb.engine.internal.h2;

import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.h2.engine.Database;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.table.TableView;
import org.h2.value.TypeInfo;

/** The views whose queries H2 cannot compile. Stateless. */
public final class InvalidViews {
    private InvalidViews() {}

    public static List<TableView> of(Database database) {
        return database.getAllSchemasNoMeta().stream()
                .flatMap(schema -> schema.getAllTablesAndViews(null).stream())
                .filter(table -> table instanceof TableView view && view.isInvalid())
                .map(TableView.class::cast)
                .toList();
    }

    /**
     * Gives these views the columns that their definitions name. H2 gives them none, so a query would report an unknown column, and
     * not what the view lacks.
     */
    public static void nameColumns(Database database) {
        for (TableView view : of(database)) {
            try {
                Field templates = TableView.class.getDeclaredField("columnTemplates");
                Method setColumns = Table.class.getDeclaredMethod("setColumns", Column[].class);
                templates.setAccessible(true);
                setColumns.setAccessible(true);
                if (templates.get(view) instanceof Column[] named) {
                    setColumns.invoke(view, (Object) Arrays.stream(named)
                            .map(column -> new Column(column.getName(), TypeInfo.TYPE_NULL))
                            .toArray(Column[]::new));
                }
            } catch (InvocationTargetException e) {
                // Two names are equal under the settings of this process. The view stays without columns.
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("this version of H2 keeps the columns of views in another way", e);
            }
        }
    }
}
