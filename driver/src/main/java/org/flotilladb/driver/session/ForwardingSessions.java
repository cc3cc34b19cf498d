package org.flotilladb.driver.session;

import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.TypeKind;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.h2.engine.Session;

/**
 * Creates sessions of H2 that pass each abstract method to an {@link H2SessionMethods}. Only a class in H2's package can extend its
 * Session, and the module path forbids such a class in another jar. So this one is defined at run time. Thread-safe.
 */
final class ForwardingSessions {

    private static final ClassDesc PARENT = ClassDesc.of(Session.class.getName());
    private static final ClassDesc NAME = ClassDesc.of(Session.class.getName() + "OfFlotilla");
    private static final ClassDesc TARGET = ClassDesc.of(H2SessionMethods.class.getName());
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
                    .defineClass(classFile(abstractMethods()))
                    .getConstructor(H2SessionMethods.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "This version of H2 has other sessions: use the version that Flotilla depends on.", e);
        }
    }

    private static List<Method> abstractMethods() throws NoSuchMethodException {
        List<Method> methods = new ArrayList<>();
        for (Method method : Session.class.getMethods()) {
            if (Modifier.isAbstract(method.getModifiers())) {
                Method target = H2SessionMethods.class.getMethod(method.getName(), method.getParameterTypes());
                if (target.getReturnType() != method.getReturnType()) {
                    throw new NoSuchMethodException(method.toString());
                }
                methods.add(method);
            }
        }
        return methods;
    }

    private static byte[] classFile(List<Method> methods) {
        return ClassFile.of().build(NAME, file -> {
            file.withFlags(ClassFile.ACC_PUBLIC | ClassFile.ACC_FINAL | ClassFile.ACC_SUPER)
                    .withSuperclass(PARENT)
                    .withField("target", TARGET, ClassFile.ACC_PRIVATE | ClassFile.ACC_FINAL)
                    .withMethodBody(
                            "<init>",
                            MethodTypeDesc.of(ConstantDescs.CD_void, TARGET),
                            ClassFile.ACC_PUBLIC,
                            ForwardingSessions::construct);
            for (Method method : methods) {
                MethodTypeDesc type = MethodType.methodType(method.getReturnType(), method.getParameterTypes())
                        .describeConstable()
                        .orElseThrow();
                file.withMethodBody(
                        method.getName(), type, ClassFile.ACC_PUBLIC, code -> forward(code, method.getName(), type));
            }
        });
    }

    private static void construct(CodeBuilder code) {
        code.aload(0).invokespecial(PARENT, "<init>", ConstantDescs.MTD_void);
        code.aload(0).aload(1).putfield(NAME, "target", TARGET).return_();
    }

    private static void forward(CodeBuilder code, String name, MethodTypeDesc type) {
        code.aload(0).getfield(NAME, "target", TARGET);
        for (int i = 0; i < type.parameterCount(); i++) {
            code.loadLocal(TypeKind.from(type.parameterType(i)), code.parameterSlot(i));
        }
        code.invokevirtual(TARGET, name, type).return_(TypeKind.from(type.returnType()));
    }
}
