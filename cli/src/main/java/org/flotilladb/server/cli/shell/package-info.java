/**
 * The shell: splitting a script into statements, running them over JDBC, printing what comes back. Its listings of tables and other
 * objects read JDBC's metadata, so they work with other databases.
 */
package org.flotilladb.server.cli.shell;
