package org.flotilladb.spring;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flotilladb.Changes;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.util.ReflectionUtils;

/** Runs the methods with {@link OnChange} as listeners. */
final class ChangeMethods implements SmartLifecycle {
    private final ConfigurableListableBeanFactory beans;
    private final List<Changes.Registration> registrations = new CopyOnWriteArrayList<>();

    ChangeMethods(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Before the web server, so that no request fills a cache without its listener. */
    @Override
    public int getPhase() {
        return 0;
    }

    @Override
    public void start() {
        try {
            for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
                Class<?> type =
                        ScopedProxyUtils.isScopedTarget(name) ? null : AutoProxyUtils.determineTargetClass(beans, name);
                if (type != null && !type.getName().startsWith("org.springframework.")) {
                    annotated(type).forEach(method -> registrations.add(listen(beans.getBean(name), method)));
                }
            }
        } catch (RuntimeException e) {
            stop();
            throw e;
        }
    }

    private static List<Method> annotated(Class<?> type) {
        try {
            ReflectionUtils.MethodFilter filter = method -> AnnotatedElementUtils.hasAnnotation(method, OnChange.class);
            return List.copyOf(MethodIntrospector.selectMethods(type, filter));
        } catch (IllegalStateException | LinkageError e) {
            // The bean of a library names a class that is not on the class path.
            return List.of();
        }
    }

    private Changes.Registration listen(Object bean, Method method) {
        List<Class<?>> parameters = List.of(method.getParameterTypes());
        boolean takesBatch = parameters.equals(List.of(Changes.Batch.class));
        if (!takesBatch && !parameters.equals(List.of(Changes.Change.class))) {
            throw new ApplicationContextException(
                    "A method with @OnChange needs one parameter, a Changes.Batch or a Changes.Change: " + method);
        }
        Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
        ReflectionUtils.makeAccessible(invocable);
        try {
            return changes(AnnotatedElementUtils.findMergedAnnotation(method, OnChange.class))
                    .listen(batch -> (takesBatch ? List.of(batch) : batch.changes())
                            .forEach(argument -> ReflectionUtils.invokeMethod(invocable, bean, argument)));
        } catch (SQLException e) {
            throw new ApplicationContextException("Cannot start the listener " + method + ": " + e.getMessage(), e);
        }
    }

    private Changes changes(OnChange settings) {
        DataSource source = settings.dataSource().isEmpty()
                ? beans.getBean(DataSource.class)
                : beans.getBean(beans.resolveEmbeddedValue(settings.dataSource()), DataSource.class);
        Changes changes = Changes.of(source)
                .tables(Stream.of(settings.tables())
                        .map(beans::resolveEmbeddedValue)
                        .toArray(String[]::new))
                .interval(Duration.ofMillis(settings.intervalMs()));
        return settings.subscription().isEmpty()
                ? changes
                : changes.subscription(beans.resolveEmbeddedValue(settings.subscription()));
    }

    @Override
    public void stop() {
        registrations.forEach(Changes.Registration::close);
        registrations.clear();
    }

    @Override
    public boolean isRunning() {
        return !registrations.isEmpty();
    }
}
