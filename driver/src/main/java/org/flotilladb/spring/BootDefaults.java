package org.flotilladb.spring;

import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Adds the support for Flotilla to a context. It is an initializer, because test slices load few auto-configurations, and an
 * auto-configuration, because only a SpringApplication runs initializers. A second run changes nothing.
 */
public final class BootDefaults
        implements ApplicationContextInitializer<ConfigurableApplicationContext>, BeanFactoryPostProcessor {
    static {
        // A modular application may leave the jars of Spring that it does not name on the class path.
        BootDefaults.class
                .getModule()
                .addReads(ClassLoader.getSystemClassLoader().getUnnamedModule());
    }

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        context.addBeanFactoryPostProcessor(this);
    }

    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        beans.addBeanPostProcessor(new DataSourceDefaults(beans));
        TestDatabaseFallback.addTo(beans);
    }
}
