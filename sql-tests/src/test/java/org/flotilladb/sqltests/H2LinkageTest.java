package org.flotilladb.sqltests;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.File;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.flotilladb.sqltests.processes.JavaProcess;
import org.junit.jupiter.api.Test;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.FieldVisitor;
import org.objectweb.asm.Handle;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/** The separate jars also run with the previous version of H2. A member that it lacks would fail only the statement that first reaches it. */
class H2LinkageTest {
    private record Use(String user, String owner, String member) {}

    private record Type(List<String> parents, Set<String> members) {}

    private final Map<String, Type> types = new HashMap<>();
    private final Set<Use> uses = new HashSet<>();

    @Test
    void previousVersionHasTheMembersThatTheProductUses() throws IOException {
        read(Path.of("target", "old-h2", "h2-2.5.252.jar"), "org/h2");
        for (String entry : JavaProcess.classPath().split(File.pathSeparator, -1)) {
            if (!entry.endsWith("test-classes") && !entry.endsWith("-tests.jar")) {
                read(Path.of(entry), "org/flotilladb");
            }
        }
        Set<String> missing = new TreeSet<>();
        for (Use use : uses) {
            if (!has(use.owner, use.member)) {
                missing.add(use.user + " uses " + use.member.split(" ", -1)[0]);
            }
        }
        // This class first asks for the version.
        assertEquals(Set.of("ViewRights uses isTableRightGranted"), missing);
    }

    private boolean has(String owner, String member) throws IOException {
        if (!types.containsKey(owner)) {
            if (owner.startsWith("org/h2/")) {
                return false;
            }
            add(new ClassReader(owner), false);
        }
        Type type = types.get(owner);
        if (type.members.contains(member)) {
            return true;
        }
        for (String parent : member.startsWith("<init>") ? List.<String>of() : type.parents) {
            if (has(parent, member)) {
                return true;
            }
        }
        return false;
    }

    private void read(Path entry, String folder) throws IOException {
        try (FileSystem jar = Files.isRegularFile(entry) ? FileSystems.newFileSystem(entry) : null) {
            Path root = jar == null ? entry.resolve(folder) : jar.getPath(folder);
            try (Stream<Path> files = Files.exists(root) ? Files.walk(root) : Stream.empty()) {
                for (Path file :
                        files.filter(each -> each.toString().endsWith(".class")).toList()) {
                    add(new ClassReader(Files.readAllBytes(file)), folder.equals("org/flotilladb"));
                }
            }
        }
    }

    private void add(ClassReader reader, boolean isOurs) {
        Type type = new Type(new ArrayList<>(List.of(reader.getInterfaces())), new HashSet<>());
        if (reader.getSuperName() != null) {
            type.parents.add(reader.getSuperName());
        }
        types.put(reader.getClassName(), type);
        String user = reader.getClassName().substring(reader.getClassName().lastIndexOf('/') + 1);
        reader.accept(
                new ClassVisitor(Opcodes.ASM9) {
                    @Override
                    public FieldVisitor visitField(
                            int access, String name, String descriptor, String signature, Object value) {
                        type.members.add(name + " " + descriptor);
                        return null;
                    }

                    @Override
                    public MethodVisitor visitMethod(
                            int access, String name, String descriptor, String signature, String[] thrown) {
                        type.members.add(name + " " + descriptor);
                        return isOurs ? new UseCollector(user) : null;
                    }
                },
                ClassReader.SKIP_DEBUG);
    }

    private final class UseCollector extends MethodVisitor {
        private final String user;

        UseCollector(String user) {
            super(Opcodes.ASM9);
            this.user = user;
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String descriptor, boolean isInterface) {
            visitFieldInsn(opcode, owner, name, descriptor);
        }

        @Override
        public void visitFieldInsn(int opcode, String owner, String name, String descriptor) {
            // The classes of the engine inherit members from H2.
            if (owner.startsWith("org/h2/") || owner.startsWith("org/flotilladb/engine/")) {
                uses.add(new Use(user, owner, name + " " + descriptor));
            }
        }

        @Override
        public void visitInvokeDynamicInsn(String name, String descriptor, Handle bootstrap, Object... arguments) {
            for (Object argument : arguments) {
                if (argument instanceof Handle target) {
                    visitFieldInsn(0, target.getOwner(), target.getName(), target.getDesc());
                }
            }
        }
    }
}
