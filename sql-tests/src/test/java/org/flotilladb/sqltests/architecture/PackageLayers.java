package org.flotilladb.sqltests.architecture;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** The rules of {@code packages.txt}, whose head explains the format. */
final class PackageLayers {
    private static final List<String> JDK = List.of(
            "java.*",
            "javax.*",
            "jdk.*",
            "com.sun.management",
            "org.w3c.dom",
            "org.xml.sax.*",
            "org.jspecify.annotations");

    private record Module(String name, String prefix, List<String> uses) {}

    private record Place(Module module, int layer, int part, int position) {
        boolean isAbove(Place other) {
            return layer > other.layer || (layer == other.layer && part == other.part && position > other.position);
        }
    }

    private record Rule(List<String> from, List<String> to) {
        boolean covers(String user, String used) {
            return matches(from, user) && matches(to, used);
        }
    }

    private final Map<String, Place> places = new HashMap<>();
    private final List<Rule> forbidden = new ArrayList<>();
    private final List<Rule> exceptions = new ArrayList<>();
    private final Set<String> unusedExceptions = new TreeSet<>();

    PackageLayers(List<String> lines) {
        Module module = null;
        for (int line = 0; line < lines.size(); line++) {
            String[] words = lines.get(line).split(" ", 2);
            switch (words[0]) {
                case "", "#" -> {}
                case "module" ->
                    module = new Module(words(words[1]).get(0), words(words[1]).get(1), new ArrayList<>(JDK));
                case "uses" -> module.uses.addAll(words(words[1]));
                case "layer" -> addLayer(module, line, words[1].split("\\|", -1));
                case "never" -> forbidden.add(rule(module, words[1]));
                case "except" -> exceptions.add(rule(module, words[1]));
                default -> throw new IllegalArgumentException("line " + (line + 1) + " begins with " + words[0]);
            }
        }
        exceptions.forEach(exception -> unusedExceptions.add(exception.toString()));
    }

    private void addLayer(Module module, int layer, String[] parts) {
        for (int part = 0; part < parts.length; part++) {
            for (String name : names(module, parts[part])) {
                places.put(name, new Place(module, layer, part, places.size()));
            }
        }
    }

    private static Rule rule(Module module, String text) {
        String[] sides = text.split("->", 2);
        return new Rule(names(module, sides[0]), names(module, sides[1]));
    }

    private static List<String> names(Module module, String text) {
        return words(text).stream()
                .map(name -> name.equals(".")
                        ? module.prefix
                        : name.startsWith("org.") || name.startsWith("com.")
                                ? name
                                : (module.prefix + "." + name).replace("..", "."))
                .toList();
    }

    private static List<String> words(String text) {
        return Arrays.asList(text.trim().split(" +"));
    }

    private static boolean matches(List<String> patterns, String name) {
        return patterns.stream()
                .anyMatch(pattern -> pattern.endsWith(".*")
                        ? (name + ".").startsWith(pattern.substring(0, pattern.length() - 1))
                        : name.equals(pattern));
    }

    Set<String> listed() {
        return places.keySet();
    }

    /** Says why one package must not use another. */
    Optional<String> violation(String user, String used) {
        Place from = places.get(user);
        Place to = places.get(used);
        if (from == null) {
            return Optional.of(user + " is not listed in packages.txt");
        }
        if (user.equals(used)) {
            return Optional.empty();
        }
        for (Rule exception : exceptions) {
            if (exception.covers(user, used)) {
                unusedExceptions.remove(exception.toString());
                return Optional.empty();
            }
        }
        boolean isAllowed = to != null && to.module.name.equals(from.module.name)
                ? from.isAbove(to)
                : matches(from.module.uses, used);
        return isAllowed && forbidden.stream().noneMatch(rule -> rule.covers(user, used))
                ? Optional.empty()
                : Optional.of(user + " must not use " + used + ": see packages.txt");
    }

    /** The exceptions that no call of {@link #violation} has needed. */
    Set<String> unusedExceptions() {
        return unusedExceptions;
    }
}
