package org.flotilladb.console;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.flotilladb.server.node.http.WebResponse;

/** The files of the page and of its libraries, from the class path. */
final class PageFiles {
    /** The only dots are those within a file name, so a path cannot leave its directory. */
    private static final Pattern PATH =
            Pattern.compile("/(?:(uplot|codemirror)/((?:\\w+/){1,3}))?([\\w-]+(?:\\.\\w+){0,2}\\.(html|js|css|svg))");

    private static final Map<String, String> TYPES =
            Map.of("html", "text/html", "js", "text/javascript", "css", "text/css", "svg", "image/svg+xml");

    private PageFiles() {}

    static WebResponse find(String path) throws IOException {
        Matcher parts = PATH.matcher(path.equals("/") ? "/index.html" : path);
        if (parts.matches()) {
            String library = parts.group(1);
            String directory = library == null ? "org/flotilladb/console/" : webJar(library) + parts.group(2);
            try (InputStream file = PageFiles.class.getClassLoader().getResourceAsStream(directory + parts.group(3))) {
                if (file != null) {
                    return ConsoleResponse.of(200, TYPES.getOrDefault(parts.group(4), ""), file.readAllBytes());
                }
            }
        }
        throw new RefusedRequest(404, "There is no such page: the console is at /.");
    }

    private static String webJar(String library) throws IOException {
        String name = "META-INF/maven/org.webjars.npm/" + library + "/pom.properties";
        try (InputStream file = PageFiles.class.getClassLoader().getResourceAsStream(name)) {
            if (file == null) {
                throw new RefusedRequest(
                        404, "A library is missing: add org.webjars.npm:" + library + " to the class path.");
            }
            Properties pom = new Properties();
            pom.load(file);
            return "META-INF/resources/webjars/" + library + "/" + pom.getProperty("version") + "/";
        }
    }
}
