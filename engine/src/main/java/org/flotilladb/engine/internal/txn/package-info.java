/** The transaction of a session. {@code SessionTransaction} owns it, and {@code SchemaCheck} keeps it from using changed tables. */
@NullMarked
package org.flotilladb.engine.internal.txn;

import org.jspecify.annotations.NullMarked;
