package org.flotilladb.engine.internal.feature.backup.file;

/**
 * The rules of docs/internals/backup-format.md that a test can switch off, to show that it notices each of them. That needs {@code
 * -Dflotilla.failPoints=true}, and affects only the thread of the test.
 */
public enum HistoryRule {
    ONLY_WRITERS_WRITE,
    OLDER_DIRECTORY_FORKS,
    PARENT_IS_SILENT,
    SUCCESSOR_BEGINS_AT_THE_END,
    NO_COMMIT_IS_LEFT_OUT,
    PARENT_LOG_ENDS_AT_THE_FORK,
    MOVED_PLACE_IS_REFUSED,
    FORMER_PLACE_GETS_THE_LOG,
    STATUS_SEES_LATE_LOG,
    STATUS_SEES_SETTINGS,
    TIME_NEVER_RUNS_BACKWARD,
    FUTURE_IS_IGNORED,
    LATE_STEPS_COUNT_LESS,
    RETENTION_KEEPS_BASES;

    private static final boolean HAS_SWITCHES = Boolean.getBoolean("flotilla.failPoints");
    public static final ThreadLocal<HistoryRule> OFF = new ThreadLocal<>();

    public boolean holds() {
        return !HAS_SWITCHES || OFF.get() != this;
    }
}
