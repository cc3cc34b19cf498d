package org.flotilladb.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a method of a bean a listener of {@link org.flotilladb.Changes}, while the context runs. Its parameter is a {@code Changes.Batch},
 * or a {@code Changes.Change} for one call per change, so that a failure repeats only that change. A subscriber that returns a future is
 * done when the future is. The texts may have placeholders.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface OnChange {
    /** None means all that the user may read. */
    String[] tables() default {};

    /** With a name, one instance gets each change at least once. Without, each instance gets the changes from its start on. */
    String subscription() default "";

    long intervalMs() default 100;

    /** The most changes in a batch. A subscription stores its position after each batch. */
    int batchSize() default 10_000;

    /** Whether the listener, or a new subscription, begins with an INSERT for each row that exists. */
    boolean existingRows() default false;

    /** The name of the bean. By default the only or the primary DataSource. */
    String dataSource() default "";
}
