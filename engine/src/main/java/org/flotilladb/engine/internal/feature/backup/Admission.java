package org.flotilladb.engine.internal.feature.backup;

/**
 * The steps that a database takes before it writes to a place. {@link #of} computes the table "Admission to a place" of
 * docs/internals/backup-format.md, and {@link PlaceOwnership} carries it out.
 */
enum Admission {
    /** The place needs no new mark. The database may write if it is a writer. */
    AS_IT_IS,
    /** The place has files of this run that the database lacks, and the caller cannot begin another run. */
    REFUSE,
    /** The database begins a new run where it still agrees with the place. */
    FORK,
    /** The run writes the mark that it has got from its restore or fork. */
    CLAIM,
    /** The run abandons all others. */
    TAKE_OVER,
    /** Both, so that the run keeps its parent. */
    CLAIM_AND_TAKE_OVER;

    /** What the place says about the run. */
    enum Standing {
        WRITER,
        /** An administrator has handed the place to it, the owner has left, or only marks of others remain. */
        INVITED,
        STRANGER
    }

    /** The files of the run that the database has not recorded. */
    enum Unrecorded {
        /** None, or those that a crash or an end leaves. */
        FEW,
        /** They equal the history of the database, but a copy of its directory may still be writing them. */
        MANY,
        /** They have commits that the database lacks. */
        FOREIGN
    }

    /** The mark that the run has not written yet. */
    enum PendingMark {
        /** None, or the place has gone on without the run. */
        NONE,
        /** It follows the very end of the database, or replaces a writer. */
        VALID,
        /** It replaces a run that is no writer any more. */
        OF_ABANDONED_RUN
    }

    enum Caller {
        /** Stores its commits also beside a rival. */
        SCHEDULE,
        /** A schedule that can change no key. */
        FROZEN,
        /** Gets an error instead of a fork. */
        PERSON
    }

    static Admission of(Standing standing, Unrecorded files, PendingMark mark, Caller caller) {
        boolean isInvited = standing == Standing.INVITED;
        boolean mayFork = caller == Caller.SCHEDULE || (caller == Caller.PERSON && isInvited);
        if (standing != Standing.STRANGER && files != Unrecorded.FEW && mayFork) {
            return FORK;
        } else if (standing != Standing.STRANGER && files == Unrecorded.FOREIGN) {
            return REFUSE;
        } else if (isInvited) {
            return mark == PendingMark.NONE ? TAKE_OVER : CLAIM_AND_TAKE_OVER;
        }
        return mark == PendingMark.VALID ? CLAIM : AS_IT_IS;
    }

    boolean claims() {
        return this == CLAIM || this == CLAIM_AND_TAKE_OVER;
    }

    boolean takesOver() {
        return this == TAKE_OVER || this == CLAIM_AND_TAKE_OVER;
    }
}
