/** A load whose result can be checked for each transaction, although processes are killed during the load. */
package org.flotilladb.sqltests.load;
