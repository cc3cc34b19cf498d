package org.flotilladb.junit;

/** How a commit fails. An application cannot tell the two unknown outcomes apart. */
public enum CommitFault {
    /** SQLState 40001, and nothing is stored. In autocommit mode the driver repeats the statement itself, as it does in production. */
    CONFLICT,
    /** SQLState 08007, and nothing is stored. */
    UNKNOWN_NOT_APPLIED,
    /** SQLState 08007, although the transaction is committed. */
    UNKNOWN_APPLIED
}
