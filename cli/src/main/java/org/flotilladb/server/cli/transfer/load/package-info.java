/** Loads files into tables, as jobs that the same command continues after an interruption. */
package org.flotilladb.server.cli.transfer.load;
