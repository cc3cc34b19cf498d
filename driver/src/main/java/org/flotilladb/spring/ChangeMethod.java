package org.flotilladb.spring;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextException;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.util.ReflectionUtils;

/** One method with {@link OnChange}. It can be started again after a stop, and then misses nothing without a RESET. Not thread-safe. */
final class ChangeMethod {
    private static final String NO_HISTORY = "55000";

    private final ConfigurableListableBeanFactory beans;
    private final Object bean;
    private final Method method;
    private final OnChange settings;
    private final boolean takesBatch;

    /** Null before the first start. It stays after a stop, for its position. */
    private Changes.Registration registration;

    ChangeMethod(ConfigurableListableBeanFactory beans, Object bean, Class<?> type, Method declared) {
        this.beans = beans;
        this.bean = bean;
        this.settings = AnnotatedElementUtils.findMergedAnnotation(declared, OnChange.class);
        List<Class<?>> parameters = List.of(declared.getParameterTypes());
        this.takesBatch = parameters.equals(List.of(Changes.Batch.class));
        if (!takesBatch && !parameters.equals(List.of(Changes.Change.class))) {
            throw new ApplicationContextException(
                    "A method with @OnChange needs one parameter, a Changes.Batch or a Changes.Change: " + declared);
        }
        if (!settings.subscription().isEmpty() && endsUnseen(type, declared)) {
            throw new ApplicationContextException(
                    "A subscriber with @Async or a reactive result would count as done before it has run, and lose changes: "
                            + declared + ". Let it return a CompletableFuture, or do the work in the call.");
        }
        this.method = AopUtils.selectInvocableMethod(declared, bean.getClass());
        ReflectionUtils.makeAccessible(method);
    }

    private static boolean endsUnseen(Class<?> type, Method method) {
        Class<?> result = method.getReturnType();
        return !Future.class.isAssignableFrom(result)
                && !CompletionStage.class.isAssignableFrom(result)
                && (AnnotatedElementUtils.hasAnnotation(method, Async.class)
                        || AnnotatedElementUtils.hasAnnotation(type, Async.class)
                        || (result != void.class
                                && ReactiveAdapterRegistry.getSharedInstance().getAdapter(result) != null));
    }

    void start() throws SQLException {
        Changes changes = changes();
        Changes first = settings.existingRows() ? changes.withExistingRows() : changes;
        if (!settings.subscription().isEmpty()) {
            registration = listen(first.subscription(beans.resolveEmbeddedValue(settings.subscription())));
        } else if (registration == null) {
            registration = listen(first);
        } else if (settings.tables().length == 0 || !continues(changes)) {
            // A position does not say which tables the user could read.
            registration = listen(first.withReset());
        }
    }

    /** False if the history is gone, or if this is another database. */
    private boolean continues(Changes changes) throws SQLException {
        try {
            registration = listen(changes.from(registration.position()));
            return true;
        } catch (SQLException e) {
            if (NO_HISTORY.equals(e.getSQLState())) {
                return false;
            }
            throw e;
        }
    }

    private Changes changes() {
        DataSource source = settings.dataSource().isEmpty()
                ? beans.getBean(DataSource.class)
                : beans.getBean(beans.resolveEmbeddedValue(settings.dataSource()), DataSource.class);
        return Changes.of(source)
                .tables(Stream.of(settings.tables())
                        .map(beans::resolveEmbeddedValue)
                        .toArray(String[]::new))
                .interval(Duration.ofMillis(settings.intervalMs()))
                .batchSize(settings.batchSize());
    }

    private Changes.Registration listen(Changes changes) throws SQLException {
        return takesBatch ? changes.listen(this::call) : changes.listenToEach(this::call);
    }

    /** A subscriber is done when its future is. */
    private void call(Object argument) throws Exception {
        Object result;
        try {
            result = method.invoke(bean, argument);
        } catch (InvocationTargetException e) {
            throw e.getCause() instanceof Exception cause ? cause : e;
        }
        if (!settings.subscription().isEmpty()
                && (result instanceof CompletionStage<?> stage ? stage.toCompletableFuture() : result)
                        instanceof Future<?> future) {
            future.get();
        }
    }

    void stop() {
        if (registration != null) {
            registration.close();
        }
    }

    @Override
    public String toString() {
        return method.toString();
    }
}
