/** Text files for {@code CSVREAD}: follows their byte order mark, and reports files that H2 would misread. */
package org.flotilladb.driver.csv;
