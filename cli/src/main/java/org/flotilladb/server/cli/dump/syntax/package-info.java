/** Reads the text of a dump as a stream of statements and rows. This package does not use a database. */
package org.flotilladb.server.cli.dump.syntax;
