package org.flotilladb.engine.internal.h2;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.h2.command.Prepared;
import org.h2.expression.Expression;
import org.h2.expression.function.DBObjectFunction;
import org.h2.expression.function.DataTypeSQLFunction;
import org.h2.expression.function.RandFunction;
import org.h2.expression.function.SysInfoFunction;
import org.h2.expression.function.TableInfoFunction;
import org.h2.mode.FunctionsPostgreSQL;
import org.h2.mode.Regclass;
import org.h2.table.Column;
import org.h2.table.MetaTable;
import org.h2.table.Table;
import org.h2.table.TableType;
import org.h2.table.VirtualTable;

/**
 * The rule for what a job can compute. A job has another session and thread, and a catalog that already shows its change. So it computes
 * values only from its arguments, stored rows, sequences and files of CSVREAD. Stateless.
 */
public final class SessionDependence {
    /** These show the catalog or the state of the session. */
    private static final Set<Class<?>> FUNCTIONS = Set.of(
            DBObjectFunction.class,
            DataTypeSQLFunction.class,
            Regclass.class,
            SysInfoFunction.class,
            TableInfoFunction.class);

    /** The other functions of this mode show the catalog. */
    private static final Set<String> PLAIN_OF_POSTGRESQL =
            Set.of("ARRAY_TO_STRING", "GEN_RANDOM_UUID", "TO_DATE", "TO_TIMESTAMP");

    private SessionDependence() {}

    /** Returns whether only its own session can run a statement. Its views and the domains of its new columns count too. */
    public static boolean of(Prepared statement) {
        return CommandTree.any(
                statement,
                part -> part instanceof Column column && column.getTable() == null
                        ? any(StatementEffects.expressionsOf(column, true), SessionDependence::ofPart)
                        : ofPart(part));
    }

    /** The same for a column whose values are written again. */
    public static boolean ofRewritten(Column column) {
        return any(ofEachWrite(column), SessionDependence::ofPart);
    }

    /** Returns whether each UPDATE of a table may read a variable, or another value of its session. */
    public static boolean isReadByUpdatesOf(Table table) {
        List<Expression> all = new ArrayList<>();
        table.getConstraints().forEach(constraint -> all.add(constraint.getExpression()));
        for (Column column : table.getColumns()) {
            all.addAll(ofEachWrite(column));
            all.add(column.getEffectiveOnUpdateExpression());
        }
        return any(all, StatementEffects::readsSession);
    }

    private static List<Expression> ofEachWrite(Column column) {
        return StatementEffects.expressionsOf(column, column.isGenerated() || column.isDefaultOnNull());
    }

    private static boolean any(List<Expression> stored, Predicate<Object> test) {
        return stored.stream().anyMatch(each -> each != null && CommandTree.any(each, test));
    }

    /** Java code that is not DETERMINISTIC may read thread-locals. A later read of the past would name another moment. */
    private static boolean ofPart(Object part) {
        return StatementEffects.readsSession(part)
                || StatementEffects.hasEffects(part)
                || StatementEffects.passesConnection(part)
                || StatementEffects.readsHistory(part)
                || usesSeed(part)
                || FUNCTIONS.contains(part.getClass())
                || (part instanceof FunctionsPostgreSQL function && !PLAIN_OF_POSTGRESQL.contains(function.getName()))
                || (part instanceof Table table && isOfSessionOrCatalog(table));
    }

    /** Returns whether the part takes the next number of the session's generator. */
    public static boolean usesSeed(Object part) {
        return part instanceof RandFunction function && function.getName().equals("RAND");
    }

    private static boolean isOfSessionOrCatalog(Table table) {
        return table instanceof VirtualTable
                ? table.getSchema().getName().equals(FunctionPath.schemaName(table.getDatabase()))
                : table instanceof MetaTable
                        || (table.isTemporary()
                                && (table.getTableType() == TableType.TABLE
                                        || table.getTableType() == TableType.TABLE_LINK));
    }
}
