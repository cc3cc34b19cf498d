/**
 * Errors, messages and SQL names, for all commands. Depends on no other package of the command line.
 */
package org.flotilladb.server.cli.common;
