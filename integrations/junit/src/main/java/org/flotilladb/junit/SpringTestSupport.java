package org.flotilladb.junit;

import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.core.Ordered;
import org.springframework.core.SpringVersion;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestContextAnnotationUtils;
import org.springframework.test.context.TestExecutionListener;
import org.springframework.test.context.jdbc.Sql;

/** Connects {@link FlotillaTest} to the tests of Spring, which finds this class in spring.factories. Without Spring nothing loads it. */
final class SpringTestSupport implements ContextCustomizerFactory, TestExecutionListener, Ordered {
    /** After the listener that closes dirty contexts, and before those for transactions (4000) and for {@code @Sql} (5000). */
    private static final int ORDER = 3500;

    private static final String DATABASES = "org.flotilladb.junit.databases";

    /** The bean that runs the methods with {@code @OnChange}. */
    private static final String LISTENERS = "flotillaListeners";

    @Override
    public int getOrder() {
        return ORDER;
    }

    @Override
    public @Nullable ContextCustomizer createContextCustomizer(
            Class<?> type, List<ContextConfigurationAttributes> attributes) {
        FlotillaTest test = annotation(type);
        return test == null ? null : new SpringDatabaseCustomizer(TemplateRecipe.of(test), test.nodes());
    }

    @Override
    public void beforeTestClass(TestContext test) {
        Class<?> type = test.getTestClass();
        if (!isOurs(test)) {
            return;
        }
        if (TestContextAnnotationUtils.getMergedRepeatableAnnotations(type, Sql.class).stream()
                .anyMatch(sql -> sql.executionPhase() == Sql.ExecutionPhase.BEFORE_TEST_CLASS)) {
            throw new IllegalStateException(FlotillaExtension.whyNoDatabase("@Sql with BEFORE_TEST_CLASS"));
        }
        if (String.valueOf(SpringVersion.getVersion()).startsWith("6.")
                && TestContextAnnotationUtils.searchEnclosingClass(type)
                && !Objects.equals(annotation(type), annotation(type.getEnclosingClass()))) {
            throw new IllegalStateException(
                    "In Spring Boot 3, the beans of the outer class would use another database than " + type.getName()
                            + ". Give both the same @FlotillaTest, or make it a class of its own.");
        }
    }

    private static @Nullable FlotillaTest annotation(Class<?> type) {
        return TestContextAnnotationUtils.findMergedAnnotation(type, FlotillaTest.class);
    }

    @Override
    public void prepareTestInstance(TestContext test) throws SQLException {
        if (isOurs(test)) {
            databases(test).contextStarted();
        }
    }

    @Override
    public void beforeTestMethod(TestContext test) throws SQLException, InterruptedException {
        if (isOurs(test)) {
            ContextDatabases databases = databases(test);
            test.setAttribute(DATABASES, databases);
            FlotillaExtension.OF_SPRING.set(databases.testBegins());
            ApplicationContext context = test.getApplicationContext();
            if (context.containsBean(LISTENERS)) {
                Lifecycle listeners = context.getBean(LISTENERS, Lifecycle.class);
                test.setAttribute(LISTENERS, listeners);
                if (context.getEnvironment()
                        .getProperty(SpringDatabaseCustomizer.LISTENERS_START_WITH_TEST, Boolean.class, true)) {
                    listeners.start();
                }
            }
        }
    }

    @Override
    public void afterTestMethod(TestContext test) throws SQLException {
        FlotillaExtension.OF_SPRING.remove();
        if (test.removeAttribute(LISTENERS) instanceof Lifecycle listeners) {
            listeners.stop();
        }
        if (test.removeAttribute(DATABASES) instanceof ContextDatabases databases) {
            databases.testEnded();
        }
    }

    private static boolean isOurs(TestContext test) {
        return annotation(test.getTestClass()) != null;
    }

    /** A library may have wrapped the bean. */
    private static ContextDatabases databases(TestContext test) throws SQLException {
        return test.getApplicationContext().getBean(DataSource.class).unwrap(ContextDatabases.class);
    }
}
