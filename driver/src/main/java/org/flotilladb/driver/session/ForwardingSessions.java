package org.flotilladb.driver.session;

import java.lang.invoke.MethodHandles;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.h2.engine.Session;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;
import org.objectweb.asm.Type;

/**
 * Creates sessions of H2 that pass each abstract method to an {@link H2SessionMethods}. Only a class in H2's package can extend its
 * Session, and the module path forbids such a class in another jar. So this one is defined at run time. Thread-safe.
 */
final class ForwardingSessions {

    private static final String PARENT = Type.getInternalName(Session.class);
    private static final String NAME = PARENT + "OfFlotilla";
    private static final Type TARGET = Type.getType(H2SessionMethods.class);
    private static final Constructor<?> CONSTRUCTOR = define();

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
                    .defineClass(classFile())
                    .getConstructor(H2SessionMethods.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "This version of H2 has other sessions: use the version that Flotilla depends on.", e);
        }
    }

    private static byte[] classFile() throws NoSuchMethodException {
        ClassWriter file = new ClassWriter(ClassWriter.COMPUTE_MAXS);
        file.visit(Opcodes.V17, Opcodes.ACC_PUBLIC | Opcodes.ACC_FINAL | Opcodes.ACC_SUPER, NAME, null, PARENT, null);
        file.visitField(Opcodes.ACC_PRIVATE | Opcodes.ACC_FINAL, "target", TARGET.getDescriptor(), null, null);
        MethodVisitor code = file.visitMethod(
                Opcodes.ACC_PUBLIC, "<init>", Type.getMethodDescriptor(Type.VOID_TYPE, TARGET), null, null);
        code.visitVarInsn(Opcodes.ALOAD, 0);
        code.visitMethodInsn(Opcodes.INVOKESPECIAL, PARENT, "<init>", "()V", false);
        code.visitVarInsn(Opcodes.ALOAD, 0);
        code.visitVarInsn(Opcodes.ALOAD, 1);
        code.visitFieldInsn(Opcodes.PUTFIELD, NAME, "target", TARGET.getDescriptor());
        code.visitInsn(Opcodes.RETURN);
        code.visitMaxs(0, 0);
        for (Method method : Session.class.getMethods()) {
            if (Modifier.isAbstract(method.getModifiers())) {
                forward(file, method);
            }
        }
        return file.toByteArray();
    }

    private static void forward(ClassWriter file, Method method) throws NoSuchMethodException {
        if (H2SessionMethods.class
                        .getMethod(method.getName(), method.getParameterTypes())
                        .getReturnType()
                != method.getReturnType()) {
            throw new NoSuchMethodException(method.toString());
        }
        String descriptor = Type.getMethodDescriptor(method);
        MethodVisitor code = file.visitMethod(Opcodes.ACC_PUBLIC, method.getName(), descriptor, null, null);
        code.visitVarInsn(Opcodes.ALOAD, 0);
        code.visitFieldInsn(Opcodes.GETFIELD, NAME, "target", TARGET.getDescriptor());
        int variable = 1;
        for (Type parameter : Type.getArgumentTypes(method)) {
            code.visitVarInsn(parameter.getOpcode(Opcodes.ILOAD), variable);
            variable += parameter.getSize();
        }
        code.visitMethodInsn(Opcodes.INVOKEVIRTUAL, TARGET.getInternalName(), method.getName(), descriptor, false);
        code.visitInsn(Type.getReturnType(method).getOpcode(Opcodes.IRETURN));
        code.visitMaxs(0, 0);
    }
}
