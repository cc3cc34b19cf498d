package org.flotilladb.server.cli;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import picocli.CommandLine.TypeConversionException;

/** On the command line a constant such as {@code POINT_READ} is written {@code point-read}. */
final class ConstantNames {
    private ConstantNames() {}

    static <E extends Enum<E>> E parse(E[] constants, String name, String what) {
        List<String> labels =
                Stream.of(constants).map(each -> label(each.name())).toList();
        if (!labels.contains(label(name))) {
            throw new TypeConversionException(
                    "'" + name + "' is no " + what + "; there are " + String.join(", ", labels));
        }
        return constants[labels.indexOf(label(name))];
    }

    private static String label(String name) {
        return name.toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
