package org.flotilladb.proto;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.DescriptorProtos.FieldOptions;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.GenericDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Compares the versions that the fields state, see {@code versions.proto}, with the fields of the oldest version. */
class FieldVersionsTest {
    /** Their receivers skip unknown fields, and lose nothing that they could use. */
    private static final Set<String> RESPONSES = Set.of(
            "handshake",
            "region_response",
            "placement_response",
            "status_response",
            "session_response",
            "forward_failure",
            "login_ended");

    /** A node rejects these with an unknown field at any depth. */
    private static final List<Descriptor> CHECKED = List.of(
            RegionRequest.getDescriptor(),
            PlacementRequest.getDescriptor(),
            RegionEntry.getDescriptor(),
            PlacementEntry.getDescriptor());

    private final Set<String> known = new HashSet<>();
    private final Set<Descriptor> visited = new HashSet<>();
    private final Set<String> wrong = new TreeSet<>();

    private final Set<String> present = new HashSet<>();

    @BeforeEach
    void compareAllFields() throws IOException {
        try (InputStream in = getClass().getResourceAsStream("/released-fields.txt")) {
            new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .filter(line -> !line.startsWith("#"))
                    .map(line -> List.of(line.split(" ")))
                    .forEach(words -> words.stream()
                            .skip(1)
                            .forEach(number -> known.add("flotilla." + words.getFirst() + " " + number)));
        }
        CHECKED.forEach(message -> compare(message, true));
        List.of(Envelope.getDescriptor(), SnapshotOffer.getDescriptor(), PlacementSnapshot.getDescriptor())
                .forEach(message -> compare(message, false));
    }

    @Test
    void oldestVersionKnowsEachFieldThatItMayReceive() {
        assertEquals(
                Set.of(), wrong, "state [(since) = N] with a ClusterVersion above OLDEST, and send them only then");
    }

    /** The log of a cluster that was killed has such fields, and must replay after an upgrade. */
    @Test
    void noReleasedFieldIsRemoved() {
        known.removeAll(present);
        assertEquals(Set.of(), known);
    }

    private boolean isKnown(GenericDescriptor type, int number) {
        String field = type.getFullName() + " " + number;
        present.add(field);
        return known.contains(field);
    }

    private void compare(Descriptor message, boolean rejectsUnknown) {
        if (!visited.add(message)) {
            return;
        }
        for (FieldDescriptor field : message.getFields()) {
            FieldOptions options = field.getOptions();
            if (isWithheld(options.getExtension(Versions.since))
                    || (message == Envelope.getDescriptor() && RESPONSES.contains(field.getName()))) {
                continue;
            }
            if (!isKnown(message, field.getNumber())) {
                if (!options.getExtension(Versions.negotiated)
                        && (rejectsUnknown || !options.getExtension(Versions.ignorable))) {
                    wrong.add(field.getFullName());
                }
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE && !field.isMapField()) {
                compare(field.getMessageType(), rejectsUnknown);
            } else if (field.getType() == FieldDescriptor.Type.ENUM) {
                for (EnumValueDescriptor value : field.getEnumType().getValues()) {
                    if (!isWithheld(value.getOptions().getExtension(Versions.valueSince))
                            && !isKnown(value.getType(), value.getNumber())) {
                        wrong.add(value.getFullName());
                    }
                }
            }
        }
    }

    private static boolean isWithheld(int since) {
        return since > ClusterVersion.OLDEST && since <= ClusterVersion.HIGHEST;
    }
}
