/** Reads CSV and JSON files as rows of text, and detects how they were saved. Uses no database. */
package org.flotilladb.server.cli.transfer.format;
