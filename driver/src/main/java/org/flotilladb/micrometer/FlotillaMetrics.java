package org.flotilladb.micrometer;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.ToDoubleFunction;
import org.flotilladb.driver.metrics.FlotillaMetric;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricSeries;
import org.flotilladb.driver.metrics.MetricSource;
import org.flotilladb.driver.metrics.MetricSources;

/**
 * Adds the metrics of this process and of its nodes to a registry, while their databases are open. Spring Boot gets it by itself. Safe for use
 * by many threads.
 */
public final class FlotillaMetrics implements MeterBinder, AutoCloseable {
    private final List<Runnable> exports = new CopyOnWriteArrayList<>();

    @Override
    public void bindTo(MeterRegistry registry) {
        exports.add(MetricSources.export(source -> {
            List<Meter> meters = new ArrayList<>();
            source.metrics()
                    .forEach(metric ->
                            metric.series().forEach(series -> meters.add(register(registry, source, metric, series))));
            return () -> meters.forEach(registry::remove);
        }));
    }

    private static Meter register(
            MeterRegistry registry, MetricSource source, FlotillaMetric metric, MetricSeries series) {
        Tags ofSource = source.node().isEmpty() ? Tags.empty() : Tags.of("node", source.node());
        Tags tags = metric.label().isEmpty() ? ofSource : ofSource.and(metric.label(), series.labelValue());
        String unit = metric.unit().base().isEmpty() ? null : metric.unit().base();
        ToDoubleFunction<MetricSource> value = from -> metric.unit().toBase(from.value(metric, series));
        return metric.isCounter()
                ? FunctionCounter.builder(metric.name(), source, value)
                        .tags(tags)
                        .baseUnit(unit)
                        .description(metric.help())
                        .register(registry)
                : Gauge.builder(metric.name(), source, value)
                        .tags(tags)
                        .baseUnit(unit)
                        .description(metric.help())
                        .register(registry);
    }

    /** Removes the metrics from all registries. */
    @Override
    public void close() {
        exports.forEach(Runnable::run);
        exports.clear();
    }
}
