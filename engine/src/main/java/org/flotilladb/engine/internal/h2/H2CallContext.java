package org.flotilladb.engine.internal.h2;

import java.util.Set;
import java.util.function.Predicate;
import org.h2.command.CommandInterface;
import org.h2.command.Parser;
import org.h2.command.Prepared;
import org.h2.command.ddl.AlterDomain;
import org.h2.command.ddl.AlterSequence;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.command.ddl.Analyze;
import org.h2.command.ddl.CreateMaterializedView;
import org.h2.command.ddl.CreateTable;
import org.h2.command.ddl.DefineCommand;
import org.h2.command.ddl.DropDatabase;
import org.h2.command.ddl.DropDomain;
import org.h2.command.ddl.DropIndex;
import org.h2.command.ddl.DropSchema;
import org.h2.command.ddl.DropTable;
import org.h2.command.ddl.DropTrigger;
import org.h2.command.ddl.TruncateTable;
import org.h2.engine.Constants;
import org.h2.engine.SessionLocal;
import org.h2.schema.FunctionAlias;
import org.h2.schema.Sequence;
import org.h2.table.Column;

/**
 * Tells the tables on whose behalf H2 calls them, from the statements that the thread runs ({@link RunningCommand}). Some questions
 * concern work that is no statement, and need the call stack. Stateless.
 */
public final class H2CallContext {
    private static final Set<Class<?>> REMOVALS = Set.of(
            DropTable.class,
            DropSchema.class,
            DropDatabase.class,
            DropIndex.class,
            DropTrigger.class,
            DropDomain.class,
            TruncateTable.class);
    private static final Set<String> LOCAL_TABLES = Set.of("removeLocalTempTable", "cleanTempTables");
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private H2CallContext() {}

    /** A sequence returns its next value. H2 then writes the catalog in the same way as for ALTER SEQUENCE, also within DDL statements. */
    public static boolean givesValue() {
        return isCalledBy(frame -> frame.getDeclaringClass() == Sequence.class
                && frame.getMethodName().equals("getNext"));
    }

    /**
     * Temporary tables of a session are removed, or copied to another mirror. H2 locks the catalog for this, although the catalog does not
     * contain them, also in a commit and when the session closes.
     */
    public static boolean concernsLocalTable() {
        return isCalledBy(frame -> frame.getDeclaringClass() == TemporaryTableCopier.class
                || (frame.getDeclaringClass() == SessionLocal.class && LOCAL_TABLES.contains(frame.getMethodName())));
    }

    /** A Java function runs. H2 calls a deterministic one with constant arguments while it parses a statement, so no command shows this. */
    public static boolean runsFunction() {
        return isCalledBy(frame -> frame.getDeclaringClass() == FunctionAlias.JavaMethod.class);
    }

    /** The parser looks for a function of users. Asked by the maps of H2, a few calls below it. */
    static boolean searchesFunction() {
        return STACK.walk(frames -> frames.limit(8)
                .anyMatch(frame -> frame.getDeclaringClass() == Parser.class
                        && frame.getMethodName().equals("findUserDefinedFunctionWithinPath")));
    }

    /** H2 renews the modification number of a changed table for a commit, and not for a rollback. Many commits are no statement. */
    public static boolean commits() {
        return STACK.walk(frames -> frames.filter(frame -> frame.getDeclaringClass() == SessionLocal.class)
                .limit(2)
                .anyMatch(frame -> frame.getMethodName().equals("commit")));
    }

    /** The search ends at the driver, because the stack of an application is deep. The name of a method costs more than its class. */
    private static boolean isCalledBy(Predicate<StackWalker.StackFrame> caller) {
        return STACK.walk(
                frames -> frames.takeWhile(frame -> !frame.getClassName().startsWith("org.flotilladb.driver."))
                        .anyMatch(caller));
    }

    /** ALTER SEQUENCE, also of an identity column. */
    public static boolean altersSequence() {
        return RunningCommand.any(AlterSequence.class::isInstance);
    }

    /** A statement with the clause RESTART. */
    public static boolean restartsSequences() {
        return RunningCommand.any(H2CallContext::restarts);
    }

    private static boolean restarts(Prepared statement) {
        if (statement instanceof AlterSequence) {
            Object options = H2Fields.SEQUENCE_OPTIONS.get(statement);
            return options != null && H2Fields.RESTART.get(options) != null;
        }
        return statement instanceof TruncateTable && H2Fields.RESTART.isSet(statement);
    }

    /** Any DDL statement, also TRUNCATE. */
    public static boolean inside() {
        return RunningCommand.any(DefineCommand.class::isInstance);
    }

    /** ANALYZE. */
    public static boolean analyzes() {
        return RunningCommand.any(Analyze.class::isInstance);
    }

    /** ANALYZE, or an ALTER COLUMN with SELECTIVITY. */
    public static boolean setsSelectivity() {
        return analyzes() || RunningCommand.any(H2CallContext::hasSelectivity);
    }

    private static boolean hasSelectivity(Prepared statement) {
        return statement.getType() == CommandInterface.ALTER_TABLE_ALTER_COLUMN_SELECTIVITY
                || (statement instanceof AlterTableAlterColumn
                        && H2Fields.CHANGED_COLUMN.get(statement) instanceof Column column
                        && column.getSelectivity() != Constants.SELECTIVITY_DEFAULT);
    }

    /** A statement after which rows must be written in another way. */
    public static boolean changesDefinition() {
        return inside() && !truncates();
    }

    /** TRUNCATE TABLE. */
    public static boolean truncates() {
        return RunningCommand.any(TruncateTable.class::isInstance);
    }

    /** A statement that removes a table or its rows. It takes no longer for more rows. */
    public static boolean removes() {
        return RunningCommand.any(statement -> REMOVALS.contains(statement.getClass()));
    }

    /** ALTER TABLE itself runs, not one of the statements with which it creates the copy of its table and drops the original. */
    public static boolean copiesTable() {
        RunningCommand running = RunningCommand.innermost();
        return running != null && running.statement() instanceof AlterTableAlterColumn;
    }

    /** CREATE TABLE itself runs, also for the copy of an ALTER TABLE. */
    public static boolean createsTable() {
        RunningCommand running = RunningCommand.innermost();
        return running != null && running.statement() instanceof CreateTable;
    }

    /** ALTER TABLE for columns, or one of its own statements. */
    public static boolean altersColumns() {
        return RunningCommand.any(AlterTableAlterColumn.class::isInstance);
    }

    /** A table is created for the rows of a materialized view. */
    public static boolean createsMaterializedView() {
        return RunningCommand.any(CreateMaterializedView.class::isInstance);
    }

    /** A statement that checks the rows of all tables with a column of a domain. */
    public static boolean changesDomain() {
        return RunningCommand.any(AlterDomain.class::isInstance);
    }
}
