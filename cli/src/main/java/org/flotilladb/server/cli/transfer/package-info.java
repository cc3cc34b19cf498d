/** The commands {@code import} and {@code export}. docs/import-export.md is their manual. */
package org.flotilladb.server.cli.transfer;
