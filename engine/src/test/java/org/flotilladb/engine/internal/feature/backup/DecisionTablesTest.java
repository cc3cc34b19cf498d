package org.flotilladb.engine.internal.feature.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.flotilladb.engine.backup.RestoreSource.Mode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The tables of docs/internals/backup-format.md. */
class DecisionTablesTest {
    @ParameterizedTest
    @CsvSource(textBlock = """
            # start, descent, same name, original's and replaced schedule -> schedule, mark, heir, marks now
            HOME,   FOLLOWS,   true,  ELSEWHERE, NOWHERE,   AT_THIS_PLACE, FOLLOWS,          true,  true
            HOME,   FOLLOWS,   true,  NOWHERE,   NOWHERE,   AT_THIS_PLACE, FOLLOWS,          true,  true
            EITHER, FOLLOWS,   true,  HERE,      NOWHERE,   OF_ORIGINAL,   FOLLOWS,          true,  true
            EITHER, FOLLOWS,   true,  NOWHERE,   NOWHERE,   NONE,          FOLLOWS,          true,  false
            EITHER, FOLLOWS,   true,  ELSEWHERE, NOWHERE,   OF_ORIGINAL,   FOLLOWS,          false, false
            EITHER, APART,     true,  HERE,      NOWHERE,   OF_ORIGINAL,   NONE,             false, false
            EITHER, APART,     false, HERE,      NOWHERE,   NONE,          NONE,             false, false
            COPY,   APART,     true,  HERE,      NOWHERE,   NONE,          NONE,             false, false
                  , FOLLOWS,   true,  HERE,      NOWHERE,   NONE,          FOLLOWS,          false, false
                  , FOLLOWS,   true,  HERE,      HERE,      OF_REPLACED,   FOLLOWS,          true,  true
                  , GOES_BACK, true,  ELSEWHERE, HERE,      OF_REPLACED,   CHOSEN,           true,  true
                  , GOES_BACK, true,  HERE,      NOWHERE,   NONE,          CHOSEN,           true,  true
                  , GOES_BACK, true,  HERE,      ELSEWHERE, OF_REPLACED,   CHOSEN_ELSEWHERE, true,  false
                  , APART,     false, HERE,      ELSEWHERE, OF_REPLACED,   CHOSEN_ELSEWHERE, false, false
                  , APART,     false, HERE,      NOWHERE,   NONE,          NONE,             false, false
            """)
    void restoredDatabaseInheritsByTheTable(
            Mode mode,
            Inheritance.Descent descent,
            boolean hasSameName,
            Inheritance.Destination original,
            Inheritance.Destination replaced,
            Inheritance.ScheduleChoice schedule,
            Inheritance.FirstMark mark,
            boolean isHeir,
            boolean marksNow) {
        Inheritance found = Inheritance.of(mode, descent, hasSameName, original, replaced);
        assertEquals(
                List.of(schedule, mark, isHeir, marksNow),
                List.of(found.schedule(), found.mark(), found.isHeir(), found.marksNow()));
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            WRITER,   FEW,     NONE,             PERSON,   AS_IT_IS
            WRITER,   MANY,    NONE,             SCHEDULE, FORK
            WRITER,   MANY,    NONE,             PERSON,   AS_IT_IS
            WRITER,   MANY,    NONE,             FROZEN,   AS_IT_IS
            WRITER,   FOREIGN, NONE,             SCHEDULE, FORK
            WRITER,   FOREIGN, NONE,             PERSON,   REFUSE
            INVITED,  FOREIGN, NONE,             PERSON,   FORK
            INVITED,  FOREIGN, NONE,             FROZEN,   REFUSE
            INVITED,  FEW,     NONE,             PERSON,   TAKE_OVER
            INVITED,  FEW,     OF_ABANDONED_RUN, SCHEDULE, CLAIM_AND_TAKE_OVER
            STRANGER, FEW,     VALID,            PERSON,   CLAIM
            STRANGER, FEW,     OF_ABANDONED_RUN, SCHEDULE, AS_IT_IS
            STRANGER, FOREIGN, NONE,             SCHEDULE, AS_IT_IS
            """)
    void databaseIsAdmittedByTheTable(
            Admission.Standing standing,
            Admission.Unrecorded files,
            Admission.PendingMark mark,
            Admission.Caller caller,
            Admission expected) {
        assertEquals(expected, Admission.of(standing, files, mark, caller));
    }
}
