package org.flotilladb.driver;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Names the modules that a runtime from jlink lacks. Otherwise a class would be missing much later, perhaps in a
 * thread of the network. Stateless.
 */
final class JavaModules {
    private JavaModules() {}

    static void require(JdbcUrl.Kind kind, Map<UrlSetting, String> settings) throws SQLException {
        List<String> missing = new ArrayList<>(List.of("java.compiler", "java.management"));
        if (kind == JdbcUrl.Kind.NODE || settings.containsKey(UrlSetting.AUTO_SERVER)) {
            missing.addAll(List.of("jdk.management", "jdk.net"));
        }
        if (settings.containsKey(UrlSetting.CERTS) || settings.containsKey(UrlSetting.CA)) {
            missing.add("java.naming");
        }
        missing.removeIf(name -> ModuleLayer.boot().findModule(name).isPresent());
        if (!missing.isEmpty()) {
            throw UrlSettings.error("This Java runtime lacks modules that the URL needs: give jlink --add-modules "
                    + String.join(",", missing) + ".");
        }
    }
}
