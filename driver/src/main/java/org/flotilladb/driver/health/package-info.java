/** Whether a database serves statements, found out without running one. */
@NullMarked
package org.flotilladb.driver.health;

import org.jspecify.annotations.NullMarked;
