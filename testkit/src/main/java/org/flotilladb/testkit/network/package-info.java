/** The network of tests that start real nodes. */
@NullMarked
package org.flotilladb.testkit.network;

import org.jspecify.annotations.NullMarked;
