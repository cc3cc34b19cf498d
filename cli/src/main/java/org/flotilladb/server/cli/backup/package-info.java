/** The commands {@code backup} and {@code restore}. */
package org.flotilladb.server.cli.backup;
