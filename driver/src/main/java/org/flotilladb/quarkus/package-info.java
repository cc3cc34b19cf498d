/** Makes the URL the only property of a data source in Quarkus. Without SmallRye Config nothing loads this package. */
@NullMarked
package org.flotilladb.quarkus;

import org.jspecify.annotations.NullMarked;
