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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the versions that the fields state, see {@code versions.proto}, with the fields of earlier commits. */
class FieldVersionsTest {
    private static final List<String> COMMITS = List.of("21339fb", "537623e", "71d5b55e", "eea2778a", "739ef266");

    /** Their receivers skip unknown fields, and lose nothing that they could use. */
    private static final Set<String> RESPONSES = Set.of(
            "handshake",
            "region_response",
            "placement_response",
            "status_response",
            "session_response",
            "forward_failure",
            "login_ended");

    /** Since 537623e, a node rejects these with an unknown field at any depth. */
    private static final List<Descriptor> CHECKED = List.of(
            RegionRequest.getDescriptor(),
            PlacementRequest.getDescriptor(),
            RegionEntry.getDescriptor(),
            PlacementEntry.getDescriptor());

    private final Set<String> known = new HashSet<>();
    private final Set<Descriptor> visited = new HashSet<>();
    private final Set<String> wrong = new TreeSet<>();

    @ParameterizedTest
    @CsvSource({"21339fb, 0, false", "537623e, 2, true", "71d5b55e, 6, true", "eea2778a, 7, true", "739ef266, 8, true"})
    void earlierCommitKnowsEachFieldThatItsVersionAllows(String commit, int version, boolean rejectsUnknown)
            throws IOException {
        readFieldsOf(commit);
        CHECKED.forEach(message -> compare(message, version, rejectsUnknown));
        List.of(Envelope.getDescriptor(), SnapshotOffer.getDescriptor(), PlacementSnapshot.getDescriptor())
                .forEach(message -> compare(message, version, false));
        assertEquals(
                Set.of(),
                wrong,
                "state [(since) = N] with a ClusterVersion from " + (version + 1)
                        + " to HIGHEST, and send them only then");
    }

    private void readFieldsOf(String commit) throws IOException {
        try (InputStream in = getClass().getResourceAsStream("/released-fields.txt")) {
            List<String> upToCommit = COMMITS.subList(0, COMMITS.indexOf(commit) + 1);
            new String(in.readAllBytes(), UTF_8)
                    .lines()
                    .map(line -> List.of(line.split(" ")))
                    .filter(words -> upToCommit.contains(words.get(0)))
                    .forEach(words -> words.stream()
                            .skip(2)
                            .forEach(number -> known.add("flotilla." + words.get(1) + " " + number)));
        }
    }

    private boolean isKnown(GenericDescriptor type, int number) {
        return known.contains(type.getFullName() + " " + number);
    }

    private void compare(Descriptor message, int version, boolean rejectsUnknown) {
        if (!visited.add(message)) {
            return;
        }
        for (FieldDescriptor field : message.getFields()) {
            FieldOptions options = field.getOptions();
            if (isWithheld(options.getExtension(Versions.since), version)
                    || (message == Envelope.getDescriptor() && RESPONSES.contains(field.getName()))) {
                continue;
            }
            if (!isKnown(message, field.getNumber())) {
                if (!options.getExtension(Versions.negotiated)
                        && (rejectsUnknown || !options.getExtension(Versions.ignorable))) {
                    wrong.add(field.getFullName());
                }
            } else if (field.getType() == FieldDescriptor.Type.MESSAGE && !field.isMapField()) {
                compare(field.getMessageType(), version, rejectsUnknown);
            } else if (field.getType() == FieldDescriptor.Type.ENUM) {
                for (EnumValueDescriptor value : field.getEnumType().getValues()) {
                    if (!isWithheld(value.getOptions().getExtension(Versions.valueSince), version)
                            && !isKnown(value.getType(), value.getNumber())) {
                        wrong.add(value.getFullName());
                    }
                }
            }
        }
    }

    private static boolean isWithheld(int since, int version) {
        return since > version && since <= ClusterVersion.HIGHEST;
    }
}
