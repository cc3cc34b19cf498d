package org.flotilladb.driver.metrics;

import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import javax.management.Attribute;
import javax.management.AttributeList;
import javax.management.AttributeNotFoundException;
import javax.management.DynamicMBean;
import javax.management.JMException;
import javax.management.MBeanAttributeInfo;
import javax.management.MBeanInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import javax.management.ReflectionException;
import org.flotilladb.base.threads.Latch;
import org.flotilladb.driver.metrics.FlotillaMetric.MetricSeries;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Shows a source in JMX, with one attribute for each series. Thread-safe. */
final class MetricsBean implements DynamicMBean {
    private static final Logger LOG = LoggerFactory.getLogger(MetricsBean.class);

    private final MetricSource source;
    private @Nullable ObjectName name;
    private final Latch removal = new Latch();

    MetricsBean(MetricSource source) {
        this.source = source;
    }

    void registerAfter(long delayMs) {
        try {
            if (!removal.await(delayMs, TimeUnit.MILLISECONDS)) {
                register();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void register() {
        if (removal.isReleased()) {
            return;
        }
        try {
            MBeanServer server = ManagementFactory.getPlatformMBeanServer();
            String wanted = "org.flotilladb:type="
                    + (source.node().isEmpty() ? "Process" : "Node,name=" + ObjectName.quote(source.node()));
            ObjectName free = new ObjectName(wanted);
            // Each application in a container has a driver of its own.
            for (int copy = 2; server.isRegistered(free); copy++) {
                free = new ObjectName(wanted + ",copy=" + copy);
            }
            server.registerMBean(this, free);
            name = free;
        } catch (JMException | SecurityException e) {
            LOG.warn("JMX does not show the metrics: {}", e.toString());
        }
    }

    synchronized void unregister() {
        removal.release();
        try {
            if (name != null) {
                ManagementFactory.getPlatformMBeanServer().unregisterMBean(name);
            }
        } catch (JMException e) {
            LOG.debug("The application has removed {} already", name, e);
        }
    }

    @Override
    public @Nullable Object getAttribute(String key) throws AttributeNotFoundException {
        for (FlotillaMetric metric : source.metrics()) {
            for (MetricSeries series : metric.series()) {
                if (series.key().equals(key)) {
                    long value = source.value(metric, series);
                    return value == FlotillaMetric.ABSENT ? null : value;
                }
            }
        }
        throw new AttributeNotFoundException(key);
    }

    @Override
    public AttributeList getAttributes(String[] keys) {
        AttributeList values = new AttributeList();
        for (String key : keys) {
            try {
                values.add(new Attribute(key, getAttribute(key)));
            } catch (AttributeNotFoundException e) {
                // JMX wants it omitted.
            }
        }
        return values;
    }

    @Override
    public MBeanInfo getMBeanInfo() {
        MBeanAttributeInfo[] attributes = source.metrics().stream()
                .flatMap(metric -> metric.series().stream()
                        .map(series -> new MBeanAttributeInfo(
                                series.key(), Long.class.getName(), metric.help(), true, false, false)))
                .toArray(MBeanAttributeInfo[]::new);
        return new MBeanInfo(MetricsBean.class.getName(), "Metrics of Flotilla", attributes, null, null, null);
    }

    @Override
    public void setAttribute(Attribute attribute) throws AttributeNotFoundException {
        throw new AttributeNotFoundException(attribute.getName() + " cannot be changed");
    }

    @Override
    public AttributeList setAttributes(AttributeList attributes) {
        return new AttributeList();
    }

    @Override
    public Object invoke(String action, Object[] arguments, String[] signature) throws ReflectionException {
        throw new ReflectionException(new NoSuchMethodException(action));
    }
}
