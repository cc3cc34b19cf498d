/** Implements the key space of the SQL engine with the transaction client. */
package org.flotilladb.driver.keyspace;
