package org.flotilladb.tools.history;

/** The outcome of an operation, as its client knows it. */
public enum OperationOutcome {
    /** It was acknowledged, and its reads are known. */
    OK,
    /** It has certainly not taken effect, and never will. */
    FAILED,
    /** The client received no outcome. The operation may have taken effect, may do so later, or never. */
    UNKNOWN
}
