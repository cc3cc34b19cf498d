package org.flotilladb.spring;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Set;
import javax.sql.DataSource;
import org.flotilladb.driver.DatabaseAccess;
import org.springframework.beans.BeanUtils;
import org.springframework.beans.BeanWrapperImpl;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.PropertyAccessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.jdbc.SchemaManagement;
import org.springframework.boot.jdbc.SchemaManagementProvider;
import org.springframework.boot.sql.init.DatabaseInitializationMode;
import org.springframework.boot.sql.init.DatabaseInitializationSettings;
import org.springframework.core.env.Environment;

/**
 * Gives Flotilla the defaults that Spring Boot has for H2: the driver of a URL, and the tables of a database in memory. Each
 * default is set on the bean that uses it, and depends on the URL or DataSource of that bean. A default in the environment
 * would reach other databases, too.
 *
 * <p>Beans are recognized by the names of their classes, which may be absent, or in other packages in Spring Boot 3 and 4.
 */
record DataSourceDefaults(ConfigurableListableBeanFactory beans) implements BeanPostProcessor {
    private static final Set<String> WITH_DRIVER =
            Set.of("DataSourceProperties", "FlywayProperties", "LiquibaseProperties");
    private static final String DDL_AUTO = "hibernate.hbm2ddl.auto";

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
        if (isOneOf(bean, Set.of("DataSourceScriptDatabaseInitializer"))) {
            runScriptsInMemory(new DirectFieldAccessor(bean), name.equals("dataSourceScriptDatabaseInitializer"));
        } else if (isOneOf(bean, Set.of("LocalContainerEntityManagerFactoryBean"))) {
            createEntityTablesInMemory(new BeanWrapperImpl(bean));
        }
        return bean;
    }

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (isOneOf(bean, WITH_DRIVER)) {
            PropertyAccessor properties = new BeanWrapperImpl(bean);
            if (properties.getPropertyValue("url") instanceof String url
                    && DatabaseAccess.accepts(url)
                    && properties.getPropertyValue("driverClassName") == null) {
                properties.setPropertyValue("driverClassName", "org.flotilladb.Driver");
            }
        }
        return bean;
    }

    /** Spring Boot has a fixed list of embedded databases, and an initializer has no accessor for its settings. */
    private void runScriptsInMemory(PropertyAccessor initializer, boolean ofApplication) {
        if (initializer.isReadableProperty("settings")
                && initializer.isReadableProperty("dataSource")
                && initializer.getPropertyValue("settings") instanceof DatabaseInitializationSettings settings
                && settings.getMode() == DatabaseInitializationMode.EMBEDDED
                && initializer.getPropertyValue("dataSource") instanceof DataSource source
                && !(ofApplication && createsItsOwnTables(source))) {
            initializer.setPropertyValue("settings", ScriptSettings.of(settings, source));
        }
    }

    @SuppressWarnings("unchecked")
    private void createEntityTablesInMemory(PropertyAccessor factory) {
        if (factory.getPropertyValue("jpaPropertyMap") instanceof Map<?, ?> properties
                // Spring Boot adds this key to the factories that it configures. Others have no default on H2 either.
                && properties.containsKey("hibernate.implicit_naming_strategy")
                && !properties.containsKey(DDL_AUTO)
                && !properties.containsKey("jakarta.persistence.schema-generation.database.action")
                // Its value "none" leaves no key in the map.
                && !isSet("spring.jpa.hibernate.ddl-auto")
                && factory.getPropertyValue("dataSource") instanceof DataSource source
                && !createsItsOwnTables(source)
                && isInMemory(source)
                && !isMigrated(source)) {
            ((Map<String, Object>) properties).put(DDL_AUTO, "create-drop");
        }
    }

    /** The manual promises an application that names the driver neither schema.sql nor create-drop. */
    private boolean createsItsOwnTables(DataSource source) {
        return isSet("spring.datasource.driver-class-name") && !(source instanceof TestDatabase);
    }

    private boolean isMigrated(DataSource source) {
        for (SchemaManagementProvider tool : beans.getBeanProvider(SchemaManagementProvider.class)) {
            if (tool.getSchemaManagement(source) == SchemaManagement.MANAGED) {
                return true;
            }
        }
        return false;
    }

    private boolean isSet(String property) {
        return beans.getBean(Environment.class).containsProperty(property);
    }

    private static boolean isInMemory(DataSource source) {
        try (Connection connection = source.getConnection()) {
            return String.valueOf(connection.getMetaData().getURL()).startsWith("jdbc:flotilla:mem:");
        } catch (SQLException | RuntimeException e) {
            // The first real use of the DataSource reports the error.
            return false;
        }
    }

    private static boolean isOneOf(Object bean, Set<String> classesOfSpring) {
        for (Class<?> type = bean.getClass(); type != null; type = type.getSuperclass()) {
            String name = type.getName();
            if (name.startsWith("org.springframework.")
                    && classesOfSpring.contains(name.substring(name.lastIndexOf('.') + 1))) {
                return true;
            }
        }
        return false;
    }

    /** Connects only when Spring Boot asks for the mode. An application without scripts starts without its database. */
    private static final class ScriptSettings extends DatabaseInitializationSettings {
        private final DataSource source;

        private ScriptSettings(DataSource source) {
            this.source = source;
        }

        static Object of(DatabaseInitializationSettings original, DataSource source) {
            ScriptSettings settings = new ScriptSettings(source);
            BeanUtils.copyProperties(original, settings);
            return settings;
        }

        @Override
        public DatabaseInitializationMode getMode() {
            return isInMemory(source) ? DatabaseInitializationMode.ALWAYS : super.getMode();
        }
    }
}
