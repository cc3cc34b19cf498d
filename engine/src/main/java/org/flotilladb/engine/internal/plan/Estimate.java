package org.flotilladb.engine.internal.plan;

/** What one execution of a query or one search returns and costs. */
record Estimate(double rows, double costNs) {}
