/** Shows the metrics of Flotilla in Micrometer, if the application has it. */
@NullMarked
package org.flotilladb.micrometer;

import org.jspecify.annotations.NullMarked;
