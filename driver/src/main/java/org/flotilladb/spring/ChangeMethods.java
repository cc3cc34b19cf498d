package org.flotilladb.spring;

import java.lang.reflect.Method;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContextException;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.MethodIntrospector;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.util.ReflectionUtils;

/** Runs the methods with {@link OnChange} as listeners, while the context runs. Thread-safe. */
final class ChangeMethods implements SmartLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(OnChange.class);

    private final ConfigurableListableBeanFactory beans;

    /** Null before the first start. */
    private List<ChangeMethod> methods;

    private volatile boolean isRunning;

    /** A lazy bean. To get it runs the scripts and migrations, also if they are lazy. */
    @DependsOnDatabaseInitialization
    static final class InitializedDatabase {}

    ChangeMethods(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    /** Before the web server, so that no request fills a cache without its listener. */
    @Override
    public int getPhase() {
        return 0;
    }

    @Override
    public boolean isAutoStartup() {
        return isEnabled("flotilla.listeners.auto-startup");
    }

    private boolean isEnabled(String property) {
        Environment environment = beans.getBeanProvider(Environment.class).getIfUnique();
        return environment == null || environment.getProperty(property, Boolean.class, true);
    }

    @Override
    public synchronized void start() {
        if (isRunning) {
            return;
        }
        methods = methods == null ? find() : methods;
        if (!methods.isEmpty()) {
            beans.getBeanProvider(InitializedDatabase.class).getIfAvailable();
        }
        methods.forEach(this::start);
        isRunning = true;
    }

    private void start(ChangeMethod method) {
        try {
            method.start();
        } catch (SQLException | RuntimeException e) {
            // A test slice turns the auto-configuration off. It may lack the DataSource or the tables, or have another
            // database.
            if (isEnabled("spring.boot.enableautoconfiguration")) {
                stop();
                throw new ApplicationContextException("Cannot start the listener " + method + ": " + e.getMessage(), e);
            }
            LOG.info("The listener {} stays idle in this test slice: {}", method, e.getMessage());
        }
    }

    private List<ChangeMethod> find() {
        List<ChangeMethod> found = new ArrayList<>();
        for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
            Class<?> type =
                    ScopedProxyUtils.isScopedTarget(name) ? null : AutoProxyUtils.determineTargetClass(beans, name);
            if (type != null) {
                annotated(type)
                        .forEach(method -> found.add(new ChangeMethod(beans, beans.getBean(name), type, method)));
            }
        }
        return found;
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

    @Override
    public synchronized void stop() {
        if (methods != null) {
            methods.forEach(ChangeMethod::stop);
        }
        isRunning = false;
    }

    @Override
    public boolean isRunning() {
        return isRunning;
    }
}
