/** Databases in memory that a test copies, breaks and throws away. The module for JUnit is built on them. */
@NullMarked
package org.flotilladb.server.node.testing;

import org.jspecify.annotations.NullMarked;
