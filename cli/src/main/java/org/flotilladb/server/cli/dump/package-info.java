/**
 * Loads dumps of PostgreSQL, MySQL and SQLite over JDBC. The loader reads a dump twice:
 *
 * <ol>
 *   <li>The first reading changes nothing. It collects all definitions, and chooses for each column a type that holds
 *       all its values. So a dump that is cut off leaves the database as it was.
 *   <li>A rehearsal finds what the load would lose. Unless the user accepts that, the load ends here.
 *   <li>The loader creates the tables with their keys and indexes. A primary key becomes the row number only in an
 *       empty table, and pg_dump writes it after the rows.
 *   <li>The second reading inserts the rows in batches, by the job of an import.
 *   <li>The loader adds checks, foreign keys and views. So tables and rows may come in any order.
 * </ol>
 *
 * <p>Rejected: the compatibility modes of H2. A mode holds for the whole process, and the tables would need it in each
 * later URL. The modes also know neither COPY nor the escapes of MySQL.
 */
package org.flotilladb.server.cli.dump;
