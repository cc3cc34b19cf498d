/**
 * Classes that the build of the one jar moves to the package {@code org.h2.tools}, in place of H2's relocated ones. Functions of
 * applications were compiled against these names. The separate jars do not use them.
 */
@NullMarked
package org.flotilladb.engine.internal.onejar;

import org.jspecify.annotations.NullMarked;
