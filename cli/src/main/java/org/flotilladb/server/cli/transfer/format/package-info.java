/** Reads CSV and JSON files as rows of text, and detects how they were saved. Writes the result of a query in these formats. */
package org.flotilladb.server.cli.transfer.format;
