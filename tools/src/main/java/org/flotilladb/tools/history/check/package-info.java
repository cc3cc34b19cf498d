/** The checkers of the special workloads. Each one checks a single guarantee, without a dependency graph. */
package org.flotilladb.tools.history.check;
