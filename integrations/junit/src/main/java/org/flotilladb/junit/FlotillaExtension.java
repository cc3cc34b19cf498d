package org.flotilladb.junit;

import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.sql.Connection;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flotilladb.server.node.testing.DisposableDatabase.Template;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeTestExecutionCallback;
import org.junit.jupiter.api.extension.DynamicTestInvocationContext;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolutionException;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.platform.commons.support.AnnotationSupport;

/** Gives the parameters of a {@link FlotillaTest} their values. It opens the database of a test when the first one needs it. */
final class FlotillaExtension implements ParameterResolver, BeforeTestExecutionCallback, InvocationInterceptor {
    /** Set during a test of Spring, whose context needs the database before the callbacks of JUnit may run. */
    static final ThreadLocal<TestCluster> OF_SPRING = new ThreadLocal<>();

    /** The name of the {@code @BeforeAll} method that runs. In Spring it can reach the database through the beans. */
    static final ThreadLocal<String> BEFORE_ALL = new ThreadLocal<>();

    private static final Namespace NAMESPACE = Namespace.create(FlotillaExtension.class);
    private static final String WITH_FAULTS = "the cluster that the test may break";
    private static final Set<Class<?>> TYPES = Set.of(DataSource.class, Connection.class, TestCluster.class);

    /** JUnit closes it after the last callback of a test. Before 5.13 it knows only its own interface. */
    @SuppressWarnings("deprecation")
    private record Closing<T>(T value, AutoCloseable end)
            implements AutoCloseable, ExtensionContext.Store.CloseableResource {
        @Override
        public void close() throws Exception {
            end.close();
        }
    }

    @Override
    public ExtensionContextScope getTestInstantiationExtensionContextScope(ExtensionContext root) {
        return ExtensionContextScope.TEST_METHOD;
    }

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        if (parameter.getDeclaringExecutable() instanceof Constructor<?> && isOfSpring(context)) {
            return false;
        }
        // Another annotation, such as @Autowired, leaves a parameter to another extension.
        return parameter.isAnnotated(FlotillaUrl.class)
                || (TYPES.contains(parameter.getParameter().getType())
                        && parameter.getParameter().getAnnotations().length == 0);
    }

    @Override
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        if (context.getTestMethod().isEmpty()) {
            throw new ParameterResolutionException(
                    whyNoDatabase(parameter.getDeclaringExecutable().getName()));
        }
        TestCluster cluster = cluster(context);
        Class<?> type = parameter.getParameter().getType();
        if (type == TestCluster.class) {
            context.getStore(NAMESPACE).put(WITH_FAULTS, cluster);
        }
        if (type == Connection.class) {
            Connection shared = own(context, Connection.class, () -> {
                Connection connection = cluster.dataSource().getConnection();
                return new Closing<>(connection, connection);
            });
            // An earlier method may have closed it. The new one ends with the database.
            return unchecked(() -> shared.isClosed() ? cluster.dataSource().getConnection() : shared);
        }
        return type == TestCluster.class ? cluster : type == DataSource.class ? cluster.dataSource() : cluster.url();
    }

    static String whyNoDatabase(String ofClass) {
        return "Each test has a database of its own, so " + ofClass
                + ", which runs once for the class, cannot have one. Use @BeforeEach, or the setup or the scripts of @FlotillaTest.";
    }

    @Override
    public void interceptBeforeAllMethod(
            Invocation<@Nullable Void> method, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        BEFORE_ALL.set(call.getExecutable().getName());
        try {
            method.proceed();
        } finally {
            BEFORE_ALL.remove();
        }
    }

    @Override
    public void beforeTestExecution(ExtensionContext context) {
        if (OF_SPRING.get() == null && isOfSpring(context)) {
            throw new ExtensionConfigurationException(
                    "The application does not use the database of this test, because"
                            + " @TestExecutionListeners has replaced the listener of @FlotillaTest: add mergeMode = MERGE_WITH_DEFAULTS.");
        }
    }

    @Override
    public void interceptTestMethod(
            Invocation<@Nullable Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        runWithFaults(test, context);
    }

    @Override
    public void interceptTestTemplateMethod(
            Invocation<@Nullable Void> test, ReflectiveInvocationContext<Method> call, ExtensionContext context)
            throws Throwable {
        runWithFaults(test, context);
    }

    @Override
    public void interceptDynamicTest(
            Invocation<@Nullable Void> test, DynamicTestInvocationContext call, ExtensionContext context)
            throws Throwable {
        runWithFaults(test, context);
    }

    private static void runWithFaults(Invocation<@Nullable Void> test, ExtensionContext context) throws Throwable {
        test.proceed();
        if (context.getStore(NAMESPACE).get(WITH_FAULTS) instanceof TestCluster cluster) {
            cluster.checkFaultsHappened();
        }
    }

    static TestCluster cluster(ExtensionContext context) {
        TestCluster ofSpring = OF_SPRING.get();
        return ofSpring != null
                ? ofSpring
                : own(context, TestCluster.class, () -> {
                    TestCluster cluster = copies(context, annotation(context)).take();
                    return new Closing<>(cluster, cluster::close);
                });
    }

    /** Throws if the test has none. */
    static FlotillaTest annotation(ExtensionContext context) {
        return classes(context)
                .flatMap(type -> AnnotationSupport.findAnnotation(type, FlotillaTest.class).stream())
                .findFirst()
                .orElseThrow(() -> new ExtensionConfigurationException(context.getRequiredTestClass()
                                .getName() + " has no database: add @FlotillaTest to the class."));
    }

    /** A template lasts for all classes. The copy that is made ahead ends with its class, so that few of them exist. */
    private static DatabaseCopies copies(ExtensionContext context, FlotillaTest test) {
        ExtensionContext ofClass = context;
        while (ofClass.getTestMethod().isPresent()) {
            ofClass = ofClass.getParent().orElseThrow();
        }
        Closing<?> stored = stored(ofClass, test, Closing.class, () -> {
            TemplateRecipe recipe = TemplateRecipe.of(test);
            Template template =
                    stored(context.getRoot(), recipe, Template.class, () -> recipe.finish(recipe.begin("")));
            DatabaseCopies copies = new DatabaseCopies(template, test.nodes());
            return new Closing<>(copies, copies);
        });
        return (DatabaseCopies) stored.value();
    }

    private static <T> T own(ExtensionContext context, Class<T> type, Callable<Closing<T>> open) {
        return type.cast(stored(context, type, Closing.class, open).value());
    }

    /** The store also remembers a failure, so a broken script runs once, too. JUnit 5 lacks the successor of the deprecated method. */
    @SuppressWarnings("deprecation")
    private static <T> T stored(ExtensionContext context, Object key, Class<T> type, Callable<? extends T> open) {
        return Objects.requireNonNull(
                context.getStore(NAMESPACE).getOrComputeIfAbsent(key, absent -> unchecked(open), type));
    }

    private static <T> T unchecked(Callable<T> work) {
        try {
            return work.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new ExtensionConfigurationException(
                    "The database of the test cannot be opened: " + e.getMessage(), e);
        }
    }

    private static boolean isOfSpring(ExtensionContext context) {
        return classes(context)
                .flatMap(type -> AnnotationSupport.findRepeatableAnnotations(type, ExtendWith.class).stream())
                .flatMap(extendWith -> Stream.of(extendWith.value()))
                .anyMatch(type ->
                        type.getName().equals("org.springframework.test.context.junit.jupiter.SpringExtension"));
    }

    /** The class of the test, and then those in which it is nested. */
    private static Stream<Class<?>> classes(ExtensionContext context) {
        return Stream.concat(
                context.getTestClass().stream(), context.getParent().stream().flatMap(FlotillaExtension::classes));
    }
}
