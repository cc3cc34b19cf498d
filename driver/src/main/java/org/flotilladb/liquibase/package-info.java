/** The plug-ins for Liquibase. */
package org.flotilladb.liquibase;
