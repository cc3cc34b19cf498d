package org.flotilladb.quarkus;

import io.smallrye.config.ConfigSourceContext;
import io.smallrye.config.ConfigSourceFactory;
import io.smallrye.config.ConfigValue;
import io.smallrye.config.PropertiesConfigSource;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.eclipse.microprofile.config.spi.ConfigSource;
import org.flotilladb.driver.DatabaseAccess;
import org.flotilladb.driver.ServiceFiles;

/** Adds the kind and the driver to each data source that has a URL of Flotilla. Quarkus reads both during its build. */
public final class QuarkusDefaults implements ConfigSourceFactory {
    private static final String URL = "jdbc.url";

    /** Below the ordinals of all sources of an application. */
    private static final int ORDINAL = 1;

    @Override
    public Iterable<ConfigSource> getConfigSources(ConfigSourceContext context) {
        ServiceFiles.hidesLibrary(ConfigSourceFactory.class)
                .ifPresent(message ->
                        System.getLogger(QuarkusDefaults.class.getName()).log(System.Logger.Level.WARNING, message));
        Map<String, String> defaults = new HashMap<>();
        for (Iterator<String> names = context.iterateNames(); names.hasNext(); ) {
            String name = names.next();
            if (name.startsWith("quarkus.datasource.") && name.endsWith("." + URL) && isFlotilla(context, name)) {
                String source = name.substring(0, name.length() - URL.length());
                defaults.put(source + "db-kind", "h2");
                defaults.put(source + "jdbc.driver", "org.flotilladb.Driver");
            }
        }
        return defaults.isEmpty() ? List.of() : List.of(new PropertiesConfigSource(defaults, "flotilla", ORDINAL));
    }

    /** The text before a variable that only production sets is sufficient. */
    private static boolean isFlotilla(ConfigSourceContext context, String name) {
        ConfigValue url = context.getValue(name);
        if (url == null) {
            return false;
        }
        String text = url.getValue() != null ? url.getValue() : url.getRawValue();
        return text != null && DatabaseAccess.accepts(text);
    }
}
