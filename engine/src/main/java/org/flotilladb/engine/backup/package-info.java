/** The types with which the driver and the command line take and restore backups. See docs/backup.md. */
package org.flotilladb.engine.backup;
