/** Repeats the typical operations of an application and finds resources that they leak. */
package org.flotilladb.sqltests.leaks;
