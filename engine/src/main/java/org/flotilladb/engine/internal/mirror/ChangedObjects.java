package org.flotilladb.engine.internal.mirror;

import java.util.HashSet;
import java.util.Set;
import org.flotilladb.engine.internal.table.MirrorContext;
import org.h2.command.Prepared;
import org.h2.command.ddl.AlterTableAddConstraint;
import org.h2.command.ddl.AlterTableAlterColumn;
import org.h2.command.ddl.AlterTableDropConstraint;
import org.h2.command.ddl.AlterTableRename;
import org.h2.command.ddl.CreateIndex;
import org.h2.command.ddl.CreateSchema;
import org.h2.command.ddl.CreateSequence;
import org.h2.command.ddl.CreateTable;
import org.h2.command.ddl.CreateTrigger;
import org.h2.command.ddl.DropIndex;
import org.h2.command.ddl.DropTable;
import org.h2.command.ddl.GrantRevoke;
import org.h2.command.ddl.TruncateTable;

/** The objects that the last DDL statements on a mirror have changed, whether or not they have committed. Thread-safe. */
final class ChangedObjects {
    /**
     * These add, remove and rename objects, which a comparison with the definitions shows. Otherwise they change only the tables that they
     * lock or fence first, the sequences and dependents of these, and objects whose rows they write at once.
     */
    private static final Set<Class<?>> TRACEABLE = Set.of(
            CreateSchema.class,
            CreateSequence.class,
            CreateTable.class,
            CreateIndex.class,
            CreateTrigger.class,
            AlterTableAddConstraint.class,
            AlterTableAlterColumn.class,
            AlterTableDropConstraint.class,
            AlterTableRename.class,
            GrantRevoke.class,
            TruncateTable.class,
            DropIndex.class,
            DropTable.class);

    private final MirrorContext mirror;
    private final Set<Integer> ids = new HashSet<>();
    private boolean areAllKnown = true;
    private long version;

    ChangedObjects(MirrorContext mirror) {
        this.mirror = mirror;
    }

    synchronized void statementBegins(Prepared statement) {
        forgetEarlierVersion();
        areAllKnown &= TRACEABLE.contains(statement.getClass());
    }

    synchronized void add(int id) {
        forgetEarlierVersion();
        ids.add(id);
    }

    /** A statement whose objects differ from its rows retires the mirror. */
    private void forgetEarlierVersion() {
        if (version != mirror.version() && !mirror.retired()) {
            clear();
        }
    }

    synchronized void clear() {
        ids.clear();
        areAllKnown = true;
        version = mirror.version();
    }

    synchronized Set<Integer> ids() {
        return Set.copyOf(ids);
    }

    /** Whether {@link #ids} also covers a statement that has ended halfway. */
    synchronized boolean areAllKnown() {
        return areAllKnown;
    }
}
