/** The command {@code recover}. */
package org.flotilladb.server.cli.recover;
