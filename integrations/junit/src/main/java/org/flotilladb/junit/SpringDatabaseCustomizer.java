package org.flotilladb.junit;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.beans.BeanWrapper;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.MergedContextConfiguration;

/** Replaces the DataSource of a context by {@link ContextDatabases}. Spring shares a context between classes with equal customizers. */
record SpringDatabaseCustomizer(TemplateRecipe recipe, int nodes) implements ContextCustomizer {
    static final String LISTENERS_START_WITH_TEST = "flotilla.test.listeners.auto-startup";
    private static final String LISTENERS_START = "flotilla.listeners.auto-startup";
    private static final String REPLACER = "flotillaTestDataSourceReplacer";

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
        ConfigurableEnvironment environment = context.getEnvironment();
        // A test slice would replace the DataSource again. The listeners start with each test, on its database.
        Map<String, Object> properties = Map.of(
                "spring.test.database.replace",
                "NONE",
                LISTENERS_START,
                "false",
                LISTENERS_START_WITH_TEST,
                environment.getProperty(LISTENERS_START, "true"));
        environment.getPropertySources().addFirst(new MapPropertySource("flotillaTest", properties));
        context.getBeanFactory().addBeanPostProcessor(new SameUser());
        // As a bean it runs after the configuration classes are read, so it sees their DataSources.
        ((BeanDefinitionRegistry) context.getBeanFactory())
                .registerBeanDefinition(
                        REPLACER, new RootBeanDefinition(Replacer.class, () -> new Replacer(this, environment)));
    }

    /**
     * Lets migrations and scripts use the DataSource of the test. For a user of their own, Spring Boot would derive another one, and the
     * database of a test does not have that user.
     */
    private static final class SameUser implements BeanPostProcessor {
        /** The classes are in other packages in Spring Boot 3 and 4. */
        private static final Map<String, String> USER_PROPERTIES = Map.of(
                "FlywayProperties", "user", "LiquibaseProperties", "user", "SqlInitializationProperties", "username");

        @Override
        public Object postProcessAfterInitialization(Object bean, String name) {
            String user = USER_PROPERTIES.get(bean.getClass().getSimpleName());
            if (user != null && bean.getClass().getName().startsWith("org.springframework.")) {
                BeanWrapper properties = new BeanWrapperImpl(bean);
                if (!properties.isReadableProperty("url") || properties.getPropertyValue("url") == null) {
                    properties.setPropertyValue(user, null);
                    properties.setPropertyValue("password", null);
                }
            }
            return bean;
        }
    }

    private record Replacer(SpringDatabaseCustomizer test, ConfigurableEnvironment environment)
            implements BeanDefinitionRegistryPostProcessor {
        @Override
        public void postProcessBeanDefinitionRegistry(BeanDefinitionRegistry registry) {
            String name = nameToReplace((ConfigurableListableBeanFactory) registry);
            if (registry.containsBeanDefinition(name)) {
                registry.removeBeanDefinition(name);
            }
            RootBeanDefinition databases = new RootBeanDefinition(ContextDatabases.class, this::open);
            databases.setPrimary(true);
            registry.registerBeanDefinition(name, databases);
        }

        private ContextDatabases open() {
            // Unlike getProperty(), this accepts placeholders that only production sets.
            String url = environment.resolvePlaceholders("${spring.datasource.url:}");
            try {
                return new ContextDatabases(test.recipe(), test.nodes(), url, PoolSettings.of(environment));
            } catch (SQLException e) {
                throw new IllegalStateException("The database of the test cannot be opened: " + e.getMessage(), e);
            }
        }

        private static String nameToReplace(ConfigurableListableBeanFactory beans) {
            List<String> names = List.of(beans.getBeanNamesForType(DataSource.class, true, false));
            if (names.size() <= 1) {
                return names.isEmpty() ? "dataSource" : names.get(0);
            }
            return names.stream()
                    .filter(name -> beans.containsBeanDefinition(name)
                            && beans.getBeanDefinition(name).isPrimary())
                    .findFirst()
                    .orElseThrow(() ->
                            new IllegalStateException("@FlotillaTest replaces one DataSource, and the application has "
                                    + names + ": mark one with @Primary."));
        }
    }
}
