package org.flotilladb.engine;

/** The kinds of long work that {@code FLOTILLA.JOBS} shows. Job records store the names. */
public enum JobKind {
    /** A DDL statement on a large table. Any process continues it. */
    SCHEMA_CHANGE,
    /** The analysis of tables for the planner. The next analysis replaces one that was interrupted. */
    STATISTICS,
    /** A backup. Only a process that has its files can continue it. */
    BACKUP,
    /** An import. Only a process that has its file can continue it. */
    IMPORT,
    /** An UPDATE or DELETE in small transactions. Any process continues it. */
    BATCHES
}
