/** Names and columns of tables, as import and export write them into SQL. */
package org.flotilladb.server.cli.transfer.table;
