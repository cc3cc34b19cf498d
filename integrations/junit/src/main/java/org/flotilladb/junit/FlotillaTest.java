package org.flotilladb.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Gives each test of a class its own database in memory. Tests, their {@code @BeforeEach} and {@code @AfterEach} methods and the constructor
 * may have parameters of the types {@link javax.sql.DataSource}, {@link java.sql.Connection} and {@link TestCluster}, and a {@link FlotillaUrl}.
 * In a test of Spring, the database also replaces the DataSource of the application.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ExtendWith(FlotillaExtension.class)
public @interface FlotillaTest {
    /** Migrations. They run once for all classes with the same setup, scripts and settings, and each test gets a copy of the result. */
    Class<? extends DatabaseSetup>[] setup() default {};

    /** SQL files that run once, after {@link #setup}: names on the class path, or paths after {@code file:}. */
    String[] scripts() default {};

    /** Settings as in a URL, such as {@code "MODE=PostgreSQL;DATABASE_TO_LOWER=TRUE"}. */
    String settings() default "";

    /** From 1 to 5. Faults of nodes need more than one. */
    int nodes() default 1;
}
