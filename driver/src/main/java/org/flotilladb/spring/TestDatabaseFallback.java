package org.flotilladb.spring;

import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.jdbc.EmbeddedDatabaseConnection;

/**
 * Gives {@code @DataJpaTest} and the other tests with {@code @AutoConfigureTestDatabase} a {@link TestDatabase}. Spring Boot
 * decides whether it replaces the DataSource of the application. Its replacement is H2, HSQLDB or Derby, and fails without one
 * of them; only then this class changes it.
 */
final class TestDatabaseFallback {
    private TestDatabaseFallback() {}

    static void addTo(ConfigurableListableBeanFactory beans) {
        for (String name : beans.getBeanDefinitionNames()) {
            BeanDefinition definition = beans.getBeanDefinition(name);
            if (isReplacement(name, definition)
                    && EmbeddedDatabaseConnection.get(beans.getBeanClassLoader()) == EmbeddedDatabaseConnection.NONE
                    && beans instanceof BeanDefinitionRegistry registry) {
                RootBeanDefinition database = new RootBeanDefinition(TestDatabase.class);
                database.setPrimary(definition.isPrimary());
                registry.removeBeanDefinition(name);
                registry.registerBeanDefinition(name, database);
            }
        }
    }

    private static boolean isReplacement(String name, BeanDefinition definition) {
        return String.valueOf(definition.getBeanClassName())
                        .endsWith(".TestDatabaseAutoConfiguration$EmbeddedDataSourceFactoryBean")
                || (name.equals("dataSource")
                        && String.valueOf(definition.getFactoryBeanName()).endsWith(".TestDatabaseAutoConfiguration"));
    }
}
