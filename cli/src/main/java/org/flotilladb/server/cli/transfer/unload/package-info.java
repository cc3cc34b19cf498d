/** Writes the result of a query as CSV or JSON Lines, with memory that does not depend on its size. */
package org.flotilladb.server.cli.transfer.unload;
