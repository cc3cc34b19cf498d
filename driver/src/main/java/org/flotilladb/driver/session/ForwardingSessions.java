package org.flotilladb.driver.session;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.List;
import org.h2.engine.Session;

/**
 * Creates sessions of H2 that pass each abstract method to an {@link H2SessionMethods}. Only a class in H2's package can extend its
 * Session, and the module path forbids such a class in another jar. So this one is defined at run time. Thread-safe.
 */
final class ForwardingSessions {

    private static final String NAME = Session.class.getName() + "OfFlotilla";
    private static final Constructor<?> CONSTRUCTOR = define();

    private final ByteArrayOutputStream constantBytes = new ByteArrayOutputStream();
    private final DataOutputStream constants = new DataOutputStream(constantBytes);
    private int constantCount;

    private ForwardingSessions() {}

    static Session of(H2SessionMethods target) {
        try {
            return (Session) CONSTRUCTOR.newInstance(target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot create a session of H2", e);
        }
    }

    private static Constructor<?> define() {
        try {
            return MethodHandles.privateLookupIn(Session.class, MethodHandles.lookup())
                    .defineClass(new ForwardingSessions().classFile())
                    .getConstructor(H2SessionMethods.class);
        } catch (ReflectiveOperationException | IOException e) {
            throw new IllegalStateException(
                    "This version of H2 has other sessions: use the version that Flotilla depends on.", e);
        }
    }

    /** See chapter 4 of the Java Virtual Machine Specification. */
    private byte[] classFile() throws IOException, NoSuchMethodException {
        List<Method> methods = Arrays.stream(Session.class.getMethods())
                .filter(method -> Modifier.isAbstract(method.getModifiers()))
                .toList();
        int own = type(NAME);
        int parent = type(Session.class.getName());
        int target = type(H2SessionMethods.class.getName());
        String targetType = H2SessionMethods.class.descriptorString();
        int field = member(9, own, "target", targetType);

        ByteArrayOutputStream memberBytes = new ByteArrayOutputStream();
        DataOutputStream members = new DataOutputStream(memberBytes);
        // A public final class without interfaces, and its private final field.
        writeShorts(members, 0x31, own, parent, 0, 1, 0x12, text("target"), text(targetType), 0, methods.size() + 1);
        int init = member(10, parent, "<init>", "()V");
        // aload_0, invokespecial, aload_0, aload_1, putfield, return
        method(
                members,
                "<init>",
                "(" + targetType + ")V",
                0x2a,
                0xb7,
                init >> 8,
                init,
                0x2a,
                0x2b,
                0xb5,
                field >> 8,
                field,
                0xb1);
        for (Method method : methods) {
            Class<?> result = method.getReturnType();
            Class<?>[] parameters = method.getParameterTypes();
            if (H2SessionMethods.class.getMethod(method.getName(), parameters).getReturnType() != result
                    || parameters.length > 1) {
                throw new NoSuchMethodException(method.toString());
            }
            String descriptor = MethodType.methodType(result, parameters).descriptorString();
            int call = member(10, target, method.getName(), descriptor);
            // aload_0, getfield; nop, iload_1 or aload_1; invokevirtual; return, ireturn or areturn
            int load = parameters.length == 0 ? 0 : parameters[0].isPrimitive() ? 0x1b : 0x2b;
            int end = result == void.class ? 0xb1 : result.isPrimitive() ? 0xac : 0xb0;
            method(
                    members,
                    method.getName(),
                    descriptor,
                    0x2a,
                    0xb4,
                    field >> 8,
                    field,
                    load,
                    0xb6,
                    call >> 8,
                    call,
                    end);
        }
        writeShorts(members, 0);

        ByteArrayOutputStream file = new ByteArrayOutputStream();
        writeShorts(new DataOutputStream(file), 0xcafe, 0xbabe, 0, 61, constantCount + 1);
        constantBytes.writeTo(file);
        memberBytes.writeTo(file);
        return file.toByteArray();
    }

    /** A public method with two operands, two variables, and no branches. */
    private void method(DataOutputStream out, String name, String descriptor, int... code) throws IOException {
        writeShorts(out, 1, text(name), text(descriptor), 1, text("Code"), 0, 12 + code.length, 2, 2, 0, code.length);
        for (int each : code) {
            out.writeByte(each);
        }
        writeShorts(out, 0, 0);
    }

    private int text(String text) throws IOException {
        constants.writeByte(1);
        constants.writeUTF(text);
        return ++constantCount;
    }

    private int type(String name) throws IOException {
        return constant(7, text(name.replace('.', '/')));
    }

    /** @param tag 9 for a field, 10 for a method */
    private int member(int tag, int owner, String name, String descriptor) throws IOException {
        return constant(tag, owner, constant(12, text(name), text(descriptor)));
    }

    private int constant(int tag, int... parts) throws IOException {
        constants.writeByte(tag);
        writeShorts(constants, parts);
        return ++constantCount;
    }

    private static void writeShorts(DataOutputStream out, int... values) throws IOException {
        for (int value : values) {
            out.writeShort(value);
        }
    }
}
