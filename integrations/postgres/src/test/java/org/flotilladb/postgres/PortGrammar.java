package org.flotilladb.postgres;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Generates statements in PostgreSQL's dialect from {@code judge/grammar.txt}. The same seed gives the same statements. */
final class PortGrammar {
    private static final Pattern RULE = Pattern.compile("<(\\w+!?)>");
    private static final Pattern VALUE = Pattern.compile("«([^»]*)»");

    /** @param sql with a question mark for each parameter */
    record Statement(String sql, List<String> parameters) {
        @Override
        public String toString() {
            return sql + (parameters.isEmpty() ? "" : " with " + parameters);
        }
    }

    private final Map<String, List<String>> rules = new HashMap<>();
    private final Random random;

    PortGrammar(Random random) throws IOException {
        this.random = random;
        for (String line : resource("grammar.txt")
                .lines()
                .filter(each -> !each.isEmpty() && !each.startsWith("#"))
                .toList()) {
            int colon = line.indexOf(": ");
            for (String alternative : line.substring(colon + 2).split(" \\| ", -1)) {
                rules.computeIfAbsent(line.substring(0, colon), _ -> new ArrayList<>())
                        .add(alternative.replace('‖', '|'));
            }
        }
    }

    static String resource(String name) throws IOException {
        try (InputStream in = PortGrammar.class.getResourceAsStream("/judge/" + name)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    Statement next(String rule) {
        List<String> parameters = new ArrayList<>();
        boolean hasParameters = random.nextBoolean();
        String sql = VALUE.matcher(expand(rule, 2 + random.nextInt(3))).replaceAll(value -> {
            if (hasParameters) {
                parameters.add(value.group(1));
            }
            return hasParameters ? "?" : "'" + value.group(1) + "'";
        });
        return new Statement(sql, parameters);
    }

    private String expand(String rule, int depth) {
        List<String> alternatives = depth <= 0 ? rules.getOrDefault(rule + "!", rules.get(rule)) : rules.get(rule);
        // A rule that only chooses among others adds no depth.
        int rest = rules.containsKey(rule + "!") ? depth - 1 : Math.min(depth, 2);
        return RULE.matcher(alternatives.get(random.nextInt(alternatives.size())))
                .replaceAll(inner -> Matcher.quoteReplacement(expand(inner.group(1), rest)));
    }
}
