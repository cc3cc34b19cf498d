/** Flotilla in a container, for tests with Testcontainers. DESIGN.md of this module has the decisions. */
@NullMarked
package org.flotilladb.testcontainers;

import org.jspecify.annotations.NullMarked;
