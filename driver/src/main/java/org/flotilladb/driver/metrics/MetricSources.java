package org.flotilladb.driver.metrics;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.flotilladb.base.threads.Workers;

/** The sources of this process, and what shows them. JMX has them while a database or a node is open. Thread-safe. */
public final class MetricSources {
    /** The server of JMX takes a tenth of a second to start, which a short test should not pay. */
    private static final long JMX_DELAY_MS = 1000;

    /** Shows a source, and returns what removes it again. */
    public interface MetricExporter {
        Runnable show(MetricSource source);
    }

    private static final MetricExporter JMX = source -> {
        MetricsBean bean = new MetricsBean(source);
        Workers.loop("flotilla-jmx", () -> bean.registerAfter(JMX_DELAY_MS));
        return bean::unregister;
    };

    /** With the number of its users. Guarded by the class, like the next field. */
    private static final Map<MetricSource, Integer> SOURCES = new HashMap<>();

    private static final Map<MetricExporter, Map<MetricSource, Runnable>> SHOWN =
            new HashMap<>(Map.of(JMX, new HashMap<>()));

    private MetricSources() {}

    /** Returns what removes the source. It may run again. */
    public static synchronized Runnable add(MetricSource source) {
        if (SOURCES.merge(source, 1, Integer::sum) == 1) {
            SHOWN.forEach((exporter, shown) -> shown.put(source, exporter.show(source)));
        }
        AtomicBoolean isRemoved = new AtomicBoolean();
        return () -> {
            if (!isRemoved.getAndSet(true)) {
                remove(source);
            }
        };
    }

    private static synchronized void remove(MetricSource source) {
        if (SOURCES.computeIfPresent(source, (same, users) -> users == 1 ? null : users - 1) == null) {
            SHOWN.values().stream()
                    .map(shown -> shown.remove(source))
                    .filter(Objects::nonNull)
                    .forEach(Runnable::run);
        }
    }

    /** Shows the present and later sources until the result is run. */
    public static synchronized Runnable export(MetricExporter exporter) {
        Map<MetricSource, Runnable> shown = new HashMap<>();
        SOURCES.keySet().forEach(source -> shown.put(source, exporter.show(source)));
        SHOWN.put(exporter, shown);
        return () -> {
            synchronized (MetricSources.class) {
                SHOWN.remove(exporter);
                shown.values().forEach(Runnable::run);
                shown.clear();
            }
        };
    }
}
