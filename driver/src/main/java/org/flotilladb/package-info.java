/**
 * What applications use by name: the {@link org.flotilladb.Driver}, found by {@code DriverManager}, the {@link
 * org.flotilladb.FlotillaDataSource}, and the listeners of {@link org.flotilladb.Changes}. Everything else is reached through JDBC.
 */
package org.flotilladb;
