package org.flotilladb.tools.simulation.check;

import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import java.util.List;
import java.util.Map;
import org.flotilladb.proto.Entry;
import org.flotilladb.proto.GroupMessage;
import org.flotilladb.proto.PlacementEntry;
import org.flotilladb.proto.RegionEntry;
import org.flotilladb.proto.Versions;
import org.flotilladb.raft.EntryType;
import org.flotilladb.region.placement.PlacementGroup;
import org.jspecify.annotations.Nullable;

/** Compares the fields of a message with the cluster versions that their definitions state. Stateless. */
public final class FieldVersions {
    private FieldVersions() {}

    /** Returns the name of a field that needs a higher version, also in the log entries of the message, or null. */
    public static @Nullable String newerThan(int clusterVersion, Message message) {
        for (Map.Entry<FieldDescriptor, Object> field : message.getAllFields().entrySet()) {
            if (field.getKey().getOptions().getExtension(Versions.since) > clusterVersion) {
                return field.getKey().getFullName();
            }
            String found =
                    inValues(clusterVersion, field.getValue() instanceof List<?> all ? all : List.of(field.getValue()));
            if (found != null) {
                return found;
            }
        }
        return message instanceof GroupMessage raft ? inValues(clusterVersion, commands(raft)) : null;
    }

    private static @Nullable String inValues(int clusterVersion, List<?> values) {
        for (Object value : values) {
            if (value instanceof EnumValueDescriptor constant
                    && constant.getOptions().getExtension(Versions.valueSince) > clusterVersion) {
                return constant.getFullName();
            }
            String found = value instanceof Message nested ? newerThan(clusterVersion, nested) : null;
            if (found != null) {
                return found;
            }
        }
        return null;
    }

    private static List<Message> commands(GroupMessage raft) {
        return raft.getMessage().getEntriesList().stream()
                .filter(entry -> entry.getType() == EntryType.NORMAL.code())
                .map(entry -> command(raft.getGroupId(), entry))
                .toList();
    }

    private static Message command(long groupId, Entry entry) {
        try {
            return groupId == PlacementGroup.GROUP_ID
                    ? PlacementEntry.parseFrom(entry.getData())
                    : RegionEntry.parseFrom(entry.getData());
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("entry " + entry.getIndex() + " of group " + groupId + " is no command", e);
        }
    }
}
