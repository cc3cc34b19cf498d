package org.flotilladb.spring;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.health.ClusterHealth;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.PropertyAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Replaces Actuator's indicator {@code db} for the DataSources of Flotilla, and adds it to the group {@code readiness}. The original waits for a
 * connection, so a second indicator would not make the endpoint quick. The types of Actuator are in other packages in Spring Boot 3 and 4,
 * so this class reaches them by reflection.
 */
final class ActuatorHealth implements BeanPostProcessor {
    private static final String READINESS = "readiness";
    private static final String GROUPS = "HealthEndpointGroups";
    private static final int MAX_WRAPPERS = 8;

    private final ConfigurableListableBeanFactory beans;
    private final Set<String> inReadiness = ConcurrentHashMap.newKeySet();

    /** False if the application defines the group, or does not use Flotilla. */
    private volatile boolean ownsReadiness;

    ActuatorHealth(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        inReadiness.add("readinessState");
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (name.equals("dbHealthContributor")) {
            return replaced(bean, "db");
        }
        if (name.equals("healthEndpointGroups") && typeOf(bean, GROUPS) != null) {
            ownsReadiness = !((Set<?>) call(bean, "getNames")).contains(READINESS)
                    && beans.getBean(Environment.class)
                            .getProperty("management.endpoint.health.probes.enabled", Boolean.class, true)
                    && beans.getBeanProvider(DataSource.class).stream().anyMatch(ActuatorHealth::isOfFlotilla);
            return withReadiness(bean);
        }
        // Spring Boot 4 resets the members of a group that no property defines.
        Class<?> probes = name.equals("availabilityProbesHealthEndpointGroupsPostProcessor")
                ? typeOf(bean, GROUPS + "PostProcessor")
                : null;
        return probes == null
                ? bean
                : overriding(
                        bean,
                        probes,
                        (method, arguments) -> method.getDeclaringClass() == probes
                                ? withReadiness(ReflectionUtils.invokeMethod(method, bean, arguments))
                                : null);
    }

    private Object replaced(Object contributor, String path) {
        Class<?> composite = typeOf(contributor, "CompositeHealthContributor");
        if (composite != null) {
            Map<String, Object> parts = new LinkedHashMap<>();
            boolean changes = false;
            for (Object entry : (Iterable<?>) contributor) {
                boolean isRecord = entry.getClass().isRecord();
                String name = (String) call(entry, isRecord ? "name" : "getName");
                Object part = call(entry, isRecord ? "contributor" : "getContributor");
                parts.put(name, replaced(part, path + "/" + name));
                changes |= !part.equals(parts.get(name));
            }
            return changes
                    ? ReflectionUtils.invokeMethod(ClassUtils.getMethod(composite, "fromMap", Map.class), null, parts)
                    : contributor;
        }
        Class<?> indicator = typeOf(contributor, "HealthIndicator");
        PropertyAccessor fields = new DirectFieldAccessor(contributor);
        if (indicator == null
                || !fields.isReadableProperty("dataSource")
                || !(fields.getPropertyValue("dataSource") instanceof DataSource source)
                || !isOfFlotilla(source)) {
            return contributor;
        }
        inReadiness.add(path);
        DataSourceHealth database = new DataSourceHealth(source);
        return overriding(
                contributor,
                indicator,
                (method, arguments) -> method.getName().equals("health") && arguments == null
                        ? health(method.getReturnType(), database.check())
                        : null);
    }

    private static Object health(Class<?> type, ClusterHealth found) {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("database", "Flotilla");
        details.put("nodes", found.nodes());
        details.put("missingNodes", found.missing());
        if (found.failingBackups() > 0) {
            // The status stays UP: a restart would not help, and would endanger the only copy of the data.
            details.put("backups", "The backups of a database have FAILED. FLOTILLA_BACKUP_STATUS() has the cause.");
        }
        if (!found.onlyCopy().isEmpty()) {
            details.put("onlyCopy", found.onlyCopy());
        }
        if (!found.serves()) {
            details.put("error", found.problem());
        }
        Object builder = ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, found.serves() ? "up" : "down"), null);
        return call(
                ReflectionUtils.invokeMethod(
                        ClassUtils.getMethod(builder.getClass(), "withDetails", Map.class), builder, details),
                "build");
    }

    /** The group is like one from the property {@code include=readinessState,db}. */
    private Object withReadiness(Object groups) {
        if (!ownsReadiness) {
            return groups;
        }
        Class<?> type = typeOf(groups, GROUPS);
        Object present =
                ReflectionUtils.invokeMethod(ClassUtils.getMethod(type, "get", String.class), groups, READINESS);
        Object base = present != null ? present : call(groups, "getPrimary");
        Object readiness = overriding(
                base,
                typeOf(base, "HealthEndpointGroup"),
                (method, arguments) -> method.getName().equals("isMember") ? inReadiness.contains(arguments[0]) : null);
        Set<Object> names = new LinkedHashSet<>((Set<?>) call(groups, "getNames"));
        names.add(READINESS);
        return overriding(
                groups,
                type,
                (method, arguments) -> method.getName().equals("getNames")
                        ? names
                        : method.getName().equals("get") && READINESS.equals(arguments[0]) ? readiness : null);
    }

    /** @param changes returns null for the methods that stay */
    private static Object overriding(Object original, Class<?> type, BiFunction<Method, Object[], Object> changes) {
        Class<?>[] types = ClassUtils.getAllInterfacesForClass(original.getClass());
        return Proxy.newProxyInstance(type.getClassLoader(), types, (proxy, method, arguments) -> {
            Object changed = changes.apply(method, arguments);
            if (changed != null) {
                return changed;
            } else if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            return method.isDefault() && method.getDeclaringClass() == type
                    ? InvocationHandler.invokeDefault(proxy, method, arguments)
                    : ReflectionUtils.invokeMethod(method, original, arguments);
        });
    }

    /** Returns null if the bean has no such interface of Spring. */
    private static Class<?> typeOf(Object bean, String simpleName) {
        Deque<Class<?>> open = new ArrayDeque<>(ClassUtils.getAllInterfacesAsSet(bean));
        while (!open.isEmpty()) {
            Class<?> type = open.remove();
            if (type.getSimpleName().equals(simpleName) && type.getName().startsWith("org.springframework.")) {
                return type;
            }
            open.addAll(List.of(type.getInterfaces()));
        }
        return null;
    }

    private static Object call(Object target, String name) {
        Method method = ClassUtils.getMethod(target.getClass(), name);
        return ReflectionUtils.invokeMethod(ClassUtils.getInterfaceMethodIfPossible(method, target.getClass()), target);
    }

    /** Decides without a connection, because an application may start while its database does not run. */
    private static boolean isOfFlotilla(DataSource source) {
        return DatabaseAccess.accepts(urlOf(source));
    }

    /** Empty if neither the DataSource nor one that it wraps has a URL. */
    static String urlOf(DataSource source) {
        Object wrapper = source;
        for (int i = 0; wrapper != null && i < MAX_WRAPPERS; i++) {
            PropertyAccessor properties = new BeanWrapperImpl(wrapper);
            if (first(properties, "jdbcUrl", "url") instanceof String url) {
                return url;
            }
            wrapper = first(properties, "targetDataSource", "dataSource");
        }
        return "";
    }

    private static Object first(PropertyAccessor properties, String... names) {
        return Stream.of(names)
                .filter(properties::isReadableProperty)
                .map(properties::getPropertyValue)
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(null);
    }
}
