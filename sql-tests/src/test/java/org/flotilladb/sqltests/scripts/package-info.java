/** The script format of H2: parses files, runs their steps over JDBC, and compares and counts the results. */
package org.flotilladb.sqltests.scripts;
