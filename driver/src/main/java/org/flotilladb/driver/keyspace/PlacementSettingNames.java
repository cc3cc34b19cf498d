package org.flotilladb.driver.keyspace;

import com.google.protobuf.Descriptors.FieldDescriptor;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.base.FailureKind;
import org.flotilladb.engine.factory.ClusterSettings;
import org.flotilladb.engine.keyspace.KeySpaceException;
import org.flotilladb.proto.PlacementSettings;

/**
 * Converts settings of the Placement Driver from and to text. The names are those of the fields in the protocol
 * message, so a new field needs no change here.
 */
final class PlacementSettingNames {
    private PlacementSettingNames() {}

    static SortedMap<String, String> toMap(PlacementSettings settings) {
        TreeMap<String, String> map = new TreeMap<>();
        settings.getAllFields().forEach((field, value) -> map.put(field.getName(), String.valueOf(value)));
        return map;
    }

    /** Parses a setting that a user has entered. */
    static PlacementSettings parse(String name, String value) {
        FieldDescriptor field =
                PlacementSettings.getDescriptor().findFieldByName(name.strip().toLowerCase(Locale.ROOT));
        if (field == null) {
            TreeSet<String> known = new TreeSet<>();
            Stream.of(ClusterSettings.values()).forEach(each -> known.add(each.settingName()));
            PlacementSettings.getDescriptor().getFields().forEach(each -> known.add(each.getName()));
            throw refused("There is no placement setting '" + name + "'; there are " + String.join(", ", known) + ".");
        }
        return PlacementSettings.newBuilder()
                .setField(field, value(field, value.strip()))
                .build();
    }

    private static Object value(FieldDescriptor field, String text) {
        if (field.getJavaType() == FieldDescriptor.JavaType.BOOLEAN) {
            return parseFlag(field.getName(), text);
        }
        try {
            return switch (field.getJavaType()) {
                case INT -> Integer.parseInt(text);
                case LONG -> Long.parseLong(text);
                default -> throw new IllegalStateException("a setting of another type: " + field.getName());
            };
        } catch (NumberFormatException e) {
            throw refused(field.getName() + " is a whole number, not '" + text + "'.");
        }
    }

    static boolean parseFlag(String name, String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true", "on" -> true;
            case "false", "off" -> false;
            default -> throw refused(name + " is true or false, not '" + text + "'.");
        };
    }

    private static KeySpaceException refused(String message) {
        return new KeySpaceException(FailureKind.REFUSED, message);
    }
}
