/** The definitions of all metrics, and their values in this process. */
@NullMarked
package org.flotilladb.driver.metrics;

import org.jspecify.annotations.NullMarked;
