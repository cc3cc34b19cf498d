/** Detects the types and notations of the columns of a file, and converts their texts to values. */
package org.flotilladb.server.cli.transfer.types;
