package org.flotilladb.spring;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionBuilder;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

/**
 * Adds the support for Flotilla to a context. It is an initializer, because test slices load few auto-configurations, and an
 * auto-configuration, because only a SpringApplication runs initializers. A second run changes nothing.
 */
public final class BootDefaults
        implements ApplicationContextInitializer<ConfigurableApplicationContext>, BeanFactoryPostProcessor {
    private static final String METRICS = "flotillaMetrics";
    private static final String NODES = "flotillaNodes";
    private static final String LISTENERS = "flotillaListeners";

    private static final String DATABASE = "flotillaInitializedDatabase";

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
        beans.addBeanPostProcessor(new ActuatorHealth(beans));
        TestDatabaseFallback.addTo(beans);
        if (!beans.containsSingleton(NODES)) {
            beans.registerSingleton(NODES, new NodeLifecycle(beans));
            beans.registerSingleton(LISTENERS, new ChangeMethods(beans));
            // With AOT processing, the code that the build has generated has registered it.
            if (beans instanceof BeanDefinitionRegistry registry && !beans.containsBeanDefinition(DATABASE)) {
                registry.registerBeanDefinition(
                        DATABASE,
                        BeanDefinitionBuilder.rootBeanDefinition(ChangeMethods.InitializedDatabase.class)
                                .setLazyInit(true)
                                .setRole(BeanDefinition.ROLE_INFRASTRUCTURE)
                                .getBeanDefinition());
            }
        }
        if (ClassUtils.isPresent(
                        "io.micrometer.core.instrument.binder.MeterBinder", BootDefaults.class.getClassLoader())
                && beans instanceof BeanDefinitionRegistry registry
                && !beans.containsBean(METRICS)) {
            registry.registerBeanDefinition(
                    METRICS,
                    BeanDefinitionBuilder.rootBeanDefinition("org.flotilladb.micrometer.FlotillaMetrics")
                            .getBeanDefinition());
        }
    }
}
