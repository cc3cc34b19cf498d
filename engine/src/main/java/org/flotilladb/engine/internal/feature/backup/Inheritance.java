package org.flotilladb.engine.internal.feature.backup;

import org.flotilladb.engine.backup.RestoreSource.Mode;

/**
 * What a restored database gets from its original. {@link #of} computes the table "What a restored database becomes" of
 * docs/internals/backup-format.md, and {@link Succession} carries it out.
 *
 * @param isHeir whether the database continues the history of the place, as its successor or in the place of a writer
 * @param writesHere whether its schedule names the place of the restored state
 */
record Inheritance(ScheduleChoice schedule, FirstMark mark, boolean isHeir, boolean writesHere) {
    /** How the restored state is related to the history of its place. */
    enum Descent {
        /** The restore replaces a database that writes to the place. */
        GOES_BACK,
        /** The state is the newest one, has the same name, and its run is silent. */
        FOLLOWS,
        /** Any other state. */
        APART
    }

    /** Where a schedule writes, seen from the place of the restored state. */
    enum Destination {
        NOWHERE,
        HERE,
        ELSEWHERE
    }

    enum ScheduleChoice {
        NONE,
        /** That of the original, or the default one, in the place that BACKUPS names. */
        AT_THIS_PLACE,
        OF_ORIGINAL,
        OF_REPLACED
    }

    /** The mark with which the new run begins. */
    enum FirstMark {
        NONE,
        FOLLOWS,
        CHOSEN,
        /** The run takes over the other place, to which the replaced database has written. */
        CHOSEN_ELSEWHERE
    }

    /**
     * @param mode of the start; null for the command
     * @param original the schedule in the restored state
     * @param replaced the schedule of the database that has had the name
     */
    static Inheritance of(Mode mode, Descent descent, boolean hasSameName, Destination original, Destination replaced) {
        if (mode == Mode.HOME) {
            return of(descent, true, ScheduleChoice.AT_THIS_PLACE, Destination.HERE);
        }
        return mode == Mode.EITHER && hasSameName
                ? of(descent, true, ScheduleChoice.OF_ORIGINAL, original)
                : of(descent, mode != null, ScheduleChoice.OF_REPLACED, replaced);
    }

    private static Inheritance of(Descent descent, boolean isStart, ScheduleChoice choice, Destination destination) {
        boolean writesHere = destination == Destination.HERE;
        // After the command, a database without a schedule is a copy until its first backup.
        boolean succeeds = writesHere || (isStart && destination == Destination.NOWHERE);
        FirstMark mark = choice == ScheduleChoice.OF_REPLACED && destination == Destination.ELSEWHERE
                ? FirstMark.CHOSEN_ELSEWHERE
                : switch (descent) {
                    case GOES_BACK -> FirstMark.CHOSEN;
                    case FOLLOWS -> FirstMark.FOLLOWS;
                    case APART -> FirstMark.NONE;
                };
        return new Inheritance(
                destination == Destination.NOWHERE ? ScheduleChoice.NONE : choice,
                mark,
                descent == Descent.GOES_BACK || (descent == Descent.FOLLOWS && succeeds),
                writesHere);
    }

    /** Whether the database goes on from the newest state, and so gets the settings of the cluster. */
    boolean succeeds() {
        return isHeir && mark == FirstMark.FOLLOWS;
    }

    /** Whether the restore writes the mark. Otherwise the first backup does. */
    boolean marksNow() {
        return mark == FirstMark.CHOSEN || (mark == FirstMark.FOLLOWS && writesHere);
    }

    /** Whether the restored backup counts as the last one of the schedule. A place that is gone then counts as vanished. */
    boolean countsBackup() {
        return writesHere || schedule == ScheduleChoice.OF_ORIGINAL;
    }
}
