package org.flotilladb.engine;

/**
 * Lets a test reach with a few rows what otherwise needs large tables or a rare race. It works only with
 * {@code -Dflotilla.failPoints=true}; in other processes the JIT compiler removes its branches. One probe applies to all databases of
 * the process, and is called on the threads of their sessions.
 */
public abstract class ShortcutProbe {
    static final boolean IS_ENABLED = Boolean.getBoolean("flotilla.failPoints");

    private static final ShortcutProbe NONE = new ShortcutProbe() {};

    private static volatile ShortcutProbe installed = NONE;

    /** Why a statement must start again. A statement that cannot do so for this reason continues. */
    public enum Restart {
        NONE,
        /** As if its result had outgrown the heap. */
        LARGE_RESULT,
        /** As if another transaction had changed its rows. */
        CONFLICT
    }

    /** Returns the number of rows that replaces each higher threshold of a shortcut. */
    protected int maxRows() {
        return Integer.MAX_VALUE;
    }

    /** Returns the number of rows above which a DDL statement runs as a job. */
    protected int maxRowsWithoutJob() {
        return Integer.MAX_VALUE;
    }

    /** Returns whether the planner treats small tables like large ones. */
    protected boolean plansSmallTables() {
        return false;
    }

    /** Returns whether transactions behave as if their locks had used up their memory. */
    protected boolean exhaustsLocks() {
        return false;
    }

    /** Called for each row that a statement of the user reads. The statement waits for the call. */
    protected Restart readsRow(String user) {
        return Restart.NONE;
    }

    /** Called for each entry of an index that any statement reads, and for each row that it aggregates without H2. */
    protected void readsEntry() {}

    public final void install() {
        if (!IS_ENABLED) {
            throw new IllegalStateException("A probe needs -Dflotilla.failPoints=true.");
        }
        installed = this;
    }

    public static void uninstall() {
        installed = NONE;
    }

    public static boolean isInstalled() {
        return IS_ENABLED && installed != NONE;
    }

    /** Returns a threshold in rows or keys. */
    public static int rows(int usual) {
        return IS_ENABLED ? Math.min(usual, installed.maxRows()) : usual;
    }

    public static int rowsWithoutJob(int usual) {
        return IS_ENABLED ? Math.min(usual, installed.maxRowsWithoutJob()) : usual;
    }

    /** Returns a threshold in conflicts. A probe that lowers the others causes only one conflict in a statement. */
    public static int conflicts(int usual) {
        return rows(Integer.MAX_VALUE) < Integer.MAX_VALUE ? 1 : usual;
    }

    public static boolean areTablesLarge() {
        return IS_ENABLED && installed.plansSmallTables();
    }

    public static boolean areLocksExhausted() {
        return IS_ENABLED && installed.exhaustsLocks();
    }

    public static void atEntry() {
        if (IS_ENABLED) {
            installed.readsEntry();
        }
    }

    public static Restart atRow(String user) {
        return installed.readsRow(user);
    }
}
