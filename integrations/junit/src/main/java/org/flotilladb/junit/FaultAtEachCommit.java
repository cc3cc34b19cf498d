package org.flotilladb.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * Takes the place of {@code @Test} in a {@link FlotillaTest}. The test runs without a fault, and then once for each of its commits and each
 * fault, always with a new database. Commits of {@code @BeforeEach} and {@code @AfterEach} methods are spared.
 */
@Documented
@Target({ElementType.METHOD, ElementType.ANNOTATION_TYPE})
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(FaultRuns.class)
// The first run counts the commits for the others.
@Execution(ExecutionMode.SAME_THREAD)
public @interface FaultAtEachCommit {
    CommitFault[] faults() default {CommitFault.CONFLICT, CommitFault.UNKNOWN_NOT_APPLIED, CommitFault.UNKNOWN_APPLIED};

    /** The only commit that fails, counted from 1, to repeat a failure. 0: each in turn. */
    int commit() default 0;
}
