package org.flotilladb.spring;

import java.util.List;
import javax.sql.DataSource;
import org.flotilladb.driver.NodeStarter;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.context.SmartLifecycle;

/** Starts the nodes of a context's DataSources with the context. A pool would connect only at its first use. */
final class NodeLifecycle implements SmartLifecycle {
    private final ListableBeanFactory beans;
    private volatile List<NodeStarter> starters = List.of();

    NodeLifecycle(ListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void start() {
        starters = beans.getBeanProvider(DataSource.class).stream()
                .filter(source -> NodeStarter.isForNode(ActuatorHealth.urlOf(source)))
                .map(NodeStarter::new)
                .toList();
        starters.forEach(NodeStarter::start);
    }

    @Override
    public void stop() {
        starters.forEach(NodeStarter::close);
        starters = List.of();
    }

    @Override
    public boolean isRunning() {
        return !starters.isEmpty();
    }
}
