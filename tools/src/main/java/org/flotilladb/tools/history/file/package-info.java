/** Histories as files of JSON lines. A workload writes them while it runs, and a checker reads them later. */
package org.flotilladb.tools.history.file;
