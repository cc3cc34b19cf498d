/** Flotilla in tests with JUnit Jupiter. {@link org.flotilladb.junit.FlotillaTest} is the place to begin. */
@NullMarked
package org.flotilladb.junit;

import org.jspecify.annotations.NullMarked;
