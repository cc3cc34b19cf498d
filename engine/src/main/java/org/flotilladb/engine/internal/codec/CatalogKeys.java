package org.flotilladb.engine.internal.codec;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.flotilladb.engine.keyspace.KeyBytes;

/**
 * The layout of the key space. Keys begin with {@code m} for metadata, {@code t} for tables or {@code l} for LOBs,
 * followed by the number of the database. Keys of tables continue with the number of the table and a marker for rows, index entries or
 * references.
 */
public final class CatalogKeys {
    private static final int META = 'm';
    private static final int TABLE = 't';
    private static final int LOBS = 'l';

    private CatalogKeys() {}

    /** The key that maps the name of a database to its number. */
    public static byte[] databaseByName(String name) {
        return meta(0, 'd').addAll(name.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The common prefix of the keys of all database names. */
    public static byte[] databaseNames() {
        return databaseByName("");
    }

    /** The key of the next free database number. */
    public static byte[] nextDatabase() {
        return meta(0, 'n').toBytes();
    }

    /** The key of the number of the database that an unfinished restore writes for this name; 0 while it reads its backup. */
    public static byte[] restore(String name) {
        return meta(0, 'r').addAll(name.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The key of the lease of the process that fills a new database with this name from a backup. */
    public static byte[] restoreLease(String name) {
        return meta(0, 'l').addAll(name.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The key that exists while an empty cluster restores the databases of its place. */
    public static byte[] clusterRestore() {
        return meta(0, 'c').toBytes();
    }

    /** The key of the setting that allows Java code and files in the SQL of a protected cluster. */
    public static byte[] allowsJava() {
        return meta(0, 'j').toBytes();
    }

    /** The key of the setting that keeps users other than administrators from the keys of their database. */
    public static byte[] enforcesRights() {
        return meta(0, 'e').toBytes();
    }

    /** The key of the number of a dropped database with this name, until its keys are removed. */
    public static byte[] droppedDatabase(String name) {
        return meta(0, 'x').addAll(name.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The common prefix of the schedules of dropped databases, which stay until their places have a mark. */
    public static byte[] droppedSchedules() {
        return meta(0, 'y').toBytes();
    }

    /** The key of the secret that the nodes use at logins. Only administrators of the cluster can read it. */
    public static byte[] loginSecret() {
        return meta(0, 's').toBytes();
    }

    private static KeyBytes meta(long database, char marker) {
        return new KeyBytes().add(META).addNumber(database).add(marker);
    }

    /** The common prefix of the catalog, the counters and the jobs of a database; with 0, of the keys for all databases. */
    public static byte[] metadata(long database) {
        return new KeyBytes().add(META).addNumber(database).toBytes();
    }

    public static boolean isMetadata(byte[] key) {
        return key[0] == META;
    }

    /** The prefix of the rows of H2's catalog table. */
    public static byte[] catalogRows(long database) {
        return meta(database, 'c').toBytes();
    }

    public static byte[] catalogRow(long database, int id) {
        return meta(database, 'c').addSigned(id).toBytes();
    }

    /** The key of the settings with which the first object of the database was defined. */
    public static byte[] settings(long database) {
        return meta(database, 'o').toBytes();
    }

    /** The key of the catalog version, which every change of the catalog increments. */
    public static byte[] catalogVersion(long database) {
        return meta(database, 'v').toBytes();
    }

    /** The key that exists while a process changes the catalog; see {@code SchemaChange}. */
    public static byte[] announcement(long database) {
        return meta(database, 'w').toBytes();
    }

    /** The key of an advisory lock, which never has a value. A pair of numbers differs from each single one. */
    public static byte[] advisoryLock(long database, boolean isPair, long number) {
        return meta(database, 'z').add(isPair ? 2 : 1).addSigned(number).toBytes();
    }

    /** The key of the next free table number. */
    public static byte[] nextTable(long database) {
        return meta(database, 'p').toBytes();
    }

    /** The common prefix of the keys of all sequences. */
    public static byte[] sequences(long database) {
        return meta(database, 's').toBytes();
    }

    /** The key of the start of a sequence's next block. */
    public static byte[] sequence(long database, long sequence) {
        return meta(database, 's').addNumber(sequence).toBytes();
    }

    /**
     * The key of the highest number of an index whose entries were dropped as a range. Neither this number nor a lower
     * one is used again.
     */
    public static byte[] droppedIndexes(long database) {
        return meta(database, 'i').toBytes();
    }

    /** The key of the start of the next block of row numbers of a table. */
    public static byte[] rowNumbers(long database, long table) {
        return meta(database, 'r').addNumber(table).toBytes();
    }

    /** The common prefix of the keys of {@link #mainColumnRefused}. */
    public static byte[] refusedMainColumns(long database) {
        return meta(database, 'x').toBytes();
    }

    /** The key that exists if a table's primary key is not used as the row number, although its type would allow it. */
    public static byte[] mainColumnRefused(long database, long table) {
        return meta(database, 'x').addNumber(table).toBytes();
    }

    /** The key of the rules by which index entries order texts, see {@link TextOrderRecord}. */
    public static byte[] keyRules(long database) {
        return meta(database, 'k').toBytes();
    }

    /** The key of the next free generation of index entries that depend on these rules. */
    public static byte[] keyGenerations(long database) {
        return meta(database, 'g').toBytes();
    }

    /** The common prefix of the keys of all table statistics. */
    public static byte[] allStatistics(long database) {
        return meta(database, 'a').toBytes();
    }

    /** The key of the planner's statistics of a table. */
    public static byte[] statistics(long database, long table) {
        return meta(database, 'a').addNumber(table).toBytes();
    }

    /** The key of the lease that lets one process analyze tables. */
    public static byte[] statisticsLease(long database) {
        return meta(database, 'b').add('a').toBytes();
    }

    /** A key of the history of the catalog. It is among the leases, because only open transactions need it. */
    public static byte[] catalogChange(long database, long slot) {
        return meta(database, 'b').add('v').addNumber(slot).toBytes();
    }

    /** A key that names the rows of the catalog which one version has changed. Only running processes need it. */
    public static byte[] catalogDifference(long database, long slot) {
        return meta(database, 'b').add('d').addNumber(slot).toBytes();
    }

    /** The key of the schedule for backups. */
    public static byte[] backupSchedule(long database) {
        return meta(database, 'e').toBytes();
    }

    /** The key of the outcome of the last scheduled backup. It is among the leases, because it does not belong into a backup. */
    public static byte[] backupScheduleState(long database) {
        return meta(database, 'b').add('e').toBytes();
    }

    /** The key that says how far the log of the backups has come, and the name of its hold. It is among the leases, too. */
    public static byte[] backupLogState(long database) {
        return meta(database, 'b').add('l').toBytes();
    }

    /** Keeps the value of {@link #backupLogState} from a change of the place until the first backup there. Also the name of its hold. */
    public static byte[] formerLogState(long database) {
        return meta(database, 'b').add('f').toBytes();
    }

    /** Keeps the value of {@link #backupSchedule} for the same time. */
    public static byte[] formerSchedule(long database) {
        return meta(database, 'b').add('m').toBytes();
    }

    /** The key of what the settings of the processes ask of the backups. */
    public static byte[] backupIntent(long database) {
        return meta(database, 'b').add('w').toBytes();
    }

    /** The key that exists after a start as a copy. A schedule that is set afterwards is the copy's own. */
    public static byte[] startedAsCopy(long database) {
        return meta(database, 'b').add('c').toBytes();
    }

    /** The key of the settings of the cluster, which a successor of the database gets from its backups. */
    public static byte[] savedSettings(long database) {
        return meta(database, 'f').toBytes();
    }

    /** The key of the schedule that a restored copy continues if it takes the place of its original. */
    public static byte[] originalSchedule(long database) {
        return meta(database, 'b').add('o').toBytes();
    }

    /** The key of the name that a restored directory has had in its backups. */
    public static byte[] originalName(long database) {
        return meta(database, 'm').toBytes();
    }

    /** The key that keeps a copy from running the scheduled statements of its original. */
    public static byte[] schedulesPaused(long database) {
        return meta(database, 'h').toBytes();
    }

    /** The key of a statement that runs at intervals. The empty name gives the common prefix. */
    public static byte[] schedule(long database, String name) {
        return meta(database, 'q').addAll(name.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The common prefix of the subscriptions. They are among the leases, because a restore begins another history. */
    public static byte[] subscriptions(long database) {
        return meta(database, 'b').add('s').toBytes();
    }

    /** Also the name of its hold, so no such key begins with another one. */
    public static byte[] subscription(long database, String name) {
        return new KeyBytes(subscriptions(database))
                .addAll(name.getBytes(StandardCharsets.UTF_8))
                .add(0)
                .toBytes();
    }

    /**
     * Exists once a subscription with this name was removed. Two bytes of a hash bound the number of such keys, and a collision only
     * causes a needless RESET.
     */
    public static byte[] removedSubscription(long database, String name) {
        return meta(database, 'b').add('r').addNumber(name.hashCode() & 0xffff).toBytes();
    }

    /** The key of the identity that backups name. It is among the leases, because a restored database gets another one. */
    public static byte[] identity(long database) {
        return meta(database, 'b').add('i').toBytes();
    }

    /** The common prefix of the records of all jobs. */
    public static byte[] jobs(long database) {
        return meta(database, 'j').toBytes();
    }

    public static byte[] job(long database, long job) {
        return meta(database, 'j').addNumber(job).toBytes();
    }

    /** The key of the lease of a job, which also holds its progress. */
    public static byte[] jobLease(long database, long job) {
        return meta(database, 'b').add('j').addNumber(job).toBytes();
    }

    /** The key of the id of the newest job. */
    public static byte[] lastJob(long database) {
        return meta(database, 'n').toBytes();
    }

    /** The key of the SCRAM verifier with which servers check the password of a user. */
    public static byte[] loginVerifier(long database, String user) {
        return meta(database, 'u').addAll(user.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The key that counts how often a user with this name was dropped. It distinguishes the user from an earlier one. */
    public static byte[] userDrops(long database, String user) {
        return meta(database, 'd').addAll(user.getBytes(StandardCharsets.UTF_8)).toBytes();
    }

    /** The prefixes of all keys of a database. */
    public static List<byte[]> all(long database) {
        return Stream.of(META, TABLE, LOBS)
                .map(kind -> new KeyBytes().add(kind).addNumber(database).toBytes())
                .toList();
    }

    /** The common prefix of all leases. */
    public static byte[] leases(long database) {
        return meta(database, 'b').toBytes();
    }

    /** The common prefix of all LOBs of a database. */
    public static byte[] lobs(long database) {
        return new KeyBytes().add(LOBS).addNumber(database).toBytes();
    }

    /** The common prefix of all tables of a database. */
    public static byte[] tables(long database) {
        return new KeyBytes().add(TABLE).addNumber(database).toBytes();
    }

    private static KeyBytes table(long database, long table) {
        return new KeyBytes().add(TABLE).addNumber(database).addNumber(table);
    }

    /** The common prefix of a table's rows, index entries and references. */
    public static byte[] tablePrefix(long database, long table) {
        return table(database, table).toBytes();
    }

    /** Returns whether a key of a table is that of a row. */
    public static boolean isRow(byte[] key) {
        int table = 2 + key[1];
        int marker = table + 1 + key[table];
        return marker < key.length && key[marker] == 'r';
    }

    public static byte[] rows(long database, long table) {
        return table(database, table).add('r').toBytes();
    }

    /** @param generation of entries that depend on the order of texts, see {@code TextIndexes}; 0 for other indexes */
    public static byte[] index(long database, long table, int index, long generation) {
        return table(database, table)
                .add('i')
                .addNumber(generation << Integer.SIZE | index)
                .toBytes();
    }

    /** The common prefix of the keys that name the rows which were written while a job changes the table. */
    public static byte[] changeLog(long database, long table, long job) {
        return table(database, table).add('c').addNumber(job).toBytes();
    }

    /** The common prefix of the keys on which writers of child and parent rows conflict. */
    public static byte[] references(long database, long table) {
        return table(database, table).add('f').toBytes();
    }
}
