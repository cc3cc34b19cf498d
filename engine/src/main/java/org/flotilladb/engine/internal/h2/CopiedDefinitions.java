package org.flotilladb.engine.internal.h2;

import java.util.BitSet;
import org.h2.engine.Database;
import org.h2.engine.Mode;
import org.h2.engine.SessionLocal;
import org.h2.table.Table;

/**
 * Keeps the meaning of the definitions that ALTER TABLE copies. H2 writes them as text and parses them again, so the settings of the
 * session would change columns that the statement does not name. The settings are therefore switched off twice:
 *
 * <ol>
 *   <li>while H2 parses and creates the copy of the table;
 *   <li>after H2 has filled the copy and until it drops the original, for the indexes and constraints.
 * </ol>
 *
 * The expressions that the user has written are optimized and evaluated outside these periods. No other statement runs on the mirror of a
 * DDL statement. Used by the thread of that statement.
 */
public final class CopiedDefinitions {
    private static final ThreadLocal<CopiedDefinitions> RUNNING = new ThreadLocal<>();

    private final SessionLocal session;
    private final String copyName;
    private final boolean keepsRows;
    private final Mode mode;
    private final boolean ignoresCase;
    private final boolean hasVariableBinary;
    private final BitSet nonKeywords;

    private CopiedDefinitions(SessionLocal session, String copyName, boolean keepsRows) {
        this.keepsRows = keepsRows;
        this.session = session;
        this.copyName = copyName;
        this.mode = session.getMode();
        this.ignoresCase = session.getDatabase().getIgnoreCase();
        this.hasVariableBinary = session.isVariableBinary();
        this.nonKeywords = session.getNonKeywords();
    }

    /**
     * Called when H2 has taken the text of the copy from a draft, which it has removed.
     *
     * @param keepsRows whether the copy has the keys of the original
     */
    public static void begin(SessionLocal session, String copyName, boolean keepsRows) {
        CopiedDefinitions copy = new CopiedDefinitions(session, copyName, keepsRows);
        RunningCommand.innermost().alsoOnEnd(() -> {
            try {
                restoreSettings();
            } finally {
                RUNNING.remove();
            }
        });
        RUNNING.set(copy);
        copy.switchOff();
    }

    /** Returns whether a table is a copy that has its rows without H2's INSERT. */
    static boolean hasRows(Table table) {
        CopiedDefinitions copy = RUNNING.get();
        return copy != null && copy.keepsRows && copy.copyName.equals(table.getName());
    }

    /** Called at the end of each INSERT. */
    public static void filled(Table table) {
        CopiedDefinitions copy = RUNNING.get();
        if (copy != null && copy.copyName.equals(table.getName())) {
            copy.switchOff();
        }
    }

    /** Called when H2 creates a table. It optimizes the expressions of a copy until the end of this statement. */
    public static void createsTable() {
        if (RUNNING.get() != null) {
            RunningCommand.innermost().alsoOnEnd(CopiedDefinitions::restoreSettings);
        }
    }

    /** Called when H2 drops a table. */
    public static void restoreSettings() {
        CopiedDefinitions copy = RUNNING.get();
        if (copy != null) {
            copy.apply(copy.mode, copy.ignoresCase, copy.hasVariableBinary, copy.nonKeywords);
        }
    }

    /** Returns the name that the user knows for a table or an index, which may belong to a copy. */
    public static String originalName(String name) {
        CopiedDefinitions copy = RUNNING.get();
        if (copy == null || !name.startsWith(copy.copyName)) {
            return name;
        }
        return name.equals(copy.copyName)
                ? name.substring(0, name.lastIndexOf("_COPY_"))
                : name.substring(copy.copyName.length() + 1);
    }

    private void switchOff() {
        apply(DefinitionModes.literal(mode), false, false, null);
    }

    private void apply(Mode next, boolean ignoreCase, boolean variableBinary, BitSet names) {
        Database database = session.getDatabase();
        database.setMode(next);
        database.setIgnoreCase(ignoreCase);
        session.setVariableBinary(variableBinary);
        session.setNonKeywords(names);
    }
}
