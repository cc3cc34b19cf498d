/**
 * SQL functions and tables for administrators: Regions, Stores, operators and settings of the cluster.
 */
package org.flotilladb.engine.internal.feature.admin;
