/** Detects the types and notations of the columns of a file, and converts their texts to values. Names the columns in SQL. */
package org.flotilladb.server.cli.transfer.types;
