package org.flotilladb.spring;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.flotilladb.FlotillaDataSource;
import org.flotilladb.driver.NodeStarter;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/** Starts the nodes of a context's DataSources with the context. A pool would connect only at its first use. */
final class NodeLifecycle implements SmartLifecycle {
    private final ConfigurableListableBeanFactory beans;
    private final List<NodeStarter> starters = new CopyOnWriteArrayList<>();

    NodeLifecycle(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
    }

    @Override
    public void start() {
        // A lazy bean may belong to another database, which need not run. Only the property says that one is ours.
        Environment environment = beans.getBeanProvider(Environment.class).getIfUnique();
        // Unlike getProperty(), this accepts placeholders that only production sets.
        String url = environment == null ? "" : environment.resolvePlaceholders("${spring.datasource.url:}");
        if (NodeStarter.isForNode(url)) {
            beans.getBeanProvider(DataSource.class).getIfUnique();
        }
        for (String name : beans.getBeanNamesForType(DataSource.class, false, false)) {
            if (beans.containsSingleton(name) && beans.getBean(name) instanceof DataSource source) {
                start(source);
            }
        }
    }

    private void start(DataSource source) {
        if (source instanceof FlotillaDataSource own) {
            own.start();
        } else if (NodeStarter.isForNode(ActuatorHealth.urlOf(source))) {
            NodeStarter starter = new NodeStarter(source);
            starters.add(starter);
            starter.start();
        }
    }

    @Override
    public void stop() {
        starters.forEach(NodeStarter::close);
        starters.clear();
    }

    @Override
    public boolean isRunning() {
        return !starters.isEmpty();
    }
}
