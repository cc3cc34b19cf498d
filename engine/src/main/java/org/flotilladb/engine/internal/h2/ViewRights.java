package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import org.h2.api.ErrorCode;
import org.h2.engine.Database;
import org.h2.engine.Right;
import org.h2.engine.RightOwner;
import org.h2.engine.User;
import org.h2.message.DbException;
import org.h2.schema.Schema;
import org.h2.table.Column;
import org.h2.table.Table;
import org.h2.table.TableFilter;
import org.h2.table.TableType;
import org.h2.table.TableView;

/**
 * A view reads with the rights of the owner of its schema. H2 checks them only for the tables in the outermost FROM clause, so a view with a
 * subquery would outlast a REVOKE. Stateless.
 */
public final class ViewRights {
    private ViewRights() {}

    /** Makes the views invalid that read more than their owners may. Called when a mirror has loaded. */
    public static void enforce(Database database) {
        for (TableView view : ofOrdinaryOwners(database)) {
            Table forbidden = view.isInvalid() ? null : forbiddenTable(view);
            if (forbidden != null) {
                H2Fields.VIEW_ERROR.set(
                        view, DbException.get(ErrorCode.NOT_ENOUGH_RIGHTS_FOR_1, forbidden.getTraceSQL()));
                H2Methods.SET_COLUMNS.call(view, (Object) new Column[0]);
            }
        }
    }

    /** Returns whether a new mirror may decide otherwise about a view, after a DDL statement on this one. */
    public static boolean needNewMirror(Database database) {
        return ofOrdinaryOwners(database).stream().anyMatch(view -> view.isInvalid() || forbiddenTable(view) != null);
    }

    /** Returns whether the query of an invalid view would run if it were not for its rights. */
    static boolean areLacking(TableView view) {
        int code = InvalidViews.error(view).getErrorCode();
        return code == ErrorCode.NOT_ENOUGH_RIGHTS_FOR_1 || code == ErrorCode.ADMIN_RIGHTS_REQUIRED;
    }

    private static List<TableView> ofOrdinaryOwners(Database database) {
        List<TableView> views = new ArrayList<>();
        for (Schema schema : database.getAllSchemasNoMeta()) {
            if (!(schema.getOwner() instanceof User owner && owner.isAdmin())) {
                for (Table table : schema.getAllTablesAndViews(null)) {
                    if (table instanceof TableView view) {
                        views.add(view);
                    }
                }
            }
        }
        return views;
    }

    private static Table forbiddenTable(TableView view) {
        RightOwner owner = view.getSchema().getOwner();
        List<Table> forbidden = new ArrayList<>();
        CommandTree.visitUpToViews(view.getQuery(), part -> {
            Table table = part instanceof TableFilter filter ? filter.getTable() : null;
            if (table != null
                    && (table.getTableType() == TableType.TABLE
                            || table.getTableType() == TableType.VIEW
                            || table.getTableType() == TableType.TABLE_LINK)
                    && !owner.isTableRightGranted(table, Right.SELECT)) {
                forbidden.add(table);
            }
        });
        return forbidden.isEmpty() ? null : forbidden.get(0);
    }
}
