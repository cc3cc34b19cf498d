package org.flotilladb.engine.internal.h2;

import java.util.Arrays;
import java.util.List;
import org.h2.engine.Database;
import org.h2.engine.SessionLocal;
import org.h2.message.DbException;
import org.h2.table.Column;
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

    /** Returns why a view is invalid, or null. */
    public static DbException error(TableView view) {
        return (DbException) H2Fields.VIEW_ERROR.get(view);
    }

    /** Gives a view another query, and compiles it. Returns its {@link #error}. */
    public static DbException replaceQuery(SessionLocal session, TableView view, String sql) {
        view.replace(sql, (Column[]) H2Fields.VIEW_COLUMNS.get(view), session, true);
        return error(view);
    }

    /**
     * Gives these views the columns that their definitions name. H2 gives them none, so a query would report an unknown column, and
     * not what the view lacks.
     */
    public static void nameColumns(Database database) {
        for (TableView view : of(database)) {
            // H2 runs the query of an invalid view if one of its columns has a condition.
            if (!ViewRights.areLacking(view) && H2Fields.VIEW_COLUMNS.get(view) instanceof Column[] named) {
                try {
                    H2Methods.SET_COLUMNS.call(view, (Object) Arrays.stream(named)
                            .map(column -> new Column(column.getName(), TypeInfo.TYPE_NULL))
                            .toArray(Column[]::new));
                } catch (DbException e) {
                    // Two names are equal under the settings of this process. The view stays without columns.
                }
            }
        }
    }
}
