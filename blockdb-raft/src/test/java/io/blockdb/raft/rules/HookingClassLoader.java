package io.blockdb.raft.rules;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.objectweb.asm.ClassReader;
import org.objectweb.asm.ClassVisitor;
import org.objectweb.asm.ClassWriter;
import org.objectweb.asm.MethodVisitor;
import org.objectweb.asm.Opcodes;

/**
 * Loads Ratis and BlockDB a second time, and replaces some of their calls by the public methods of {@link Hooks}. Ratis
 * opens its files and connections itself, so no setting could reach them. Other tests keep the unchanged classes.
 *
 * <p>A hook replaces the calls that have its name and its types. Its first parameter is the receiver, unless it replaces a
 * static method of {@code java.nio}.
 */
final class HookingClassLoader extends ClassLoader {
    private static final String HARNESS = "io.blockdb.raft.rules.";
    private static final String HOOKS = (HARNESS + "Hooks").replace('.', '/');
    private static final Pattern LOADED_AGAIN =
            Pattern.compile("(io\\.blockdb\\.(?!testing\\.)|org\\.apache\\.ratis\\.(?!thirdparty\\.|proto\\.)).*");

    static {
        registerAsParallelCapable();
    }

    /** The class of each hook, by its name and types. */
    private final Map<String, String> hooks = new HashMap<>();

    /** Runs the methods of a test class with the hooks. They may take only parameters whose types are the JDK's. */
    static final class WithHooks implements InvocationInterceptor {
        private static final ClassLoader LOADER = new HookingClassLoader();

        @Override
        public void interceptTestMethod(
                Invocation<Void> invocation, ReflectiveInvocationContext<Method> call, ExtensionContext context)
                throws Throwable {
            invocation.skip();
            Class<?> type = LOADER.loadClass(call.getTargetClass().getName());
            Constructor<?> constructor = type.getDeclaredConstructor();
            Method test = type.getDeclaredMethod(
                    call.getExecutable().getName(), call.getExecutable().getParameterTypes());
            constructor.setAccessible(true);
            test.setAccessible(true);
            ClassLoader before = Thread.currentThread().getContextClassLoader();
            Thread.currentThread().setContextClassLoader(LOADER);
            try {
                test.invoke(constructor.newInstance(), call.getArguments().toArray());
            } catch (InvocationTargetException e) {
                throw e.getCause();
            } finally {
                Thread.currentThread().setContextClassLoader(before);
            }
        }
    }

    private HookingClassLoader() {
        super(HookingClassLoader.class.getClassLoader());
        collectHooks(HOOKS);
        collectHooks(HOOKS + "$Asynchronous");
    }

    private void collectHooks(String owner) {
        ClassVisitor collector = new ClassVisitor(Opcodes.ASM9) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String types, String generic, String[] thrown) {
                if ((access & Opcodes.ACC_PUBLIC) != 0) {
                    hooks.put(name + types, owner);
                }
                return null;
            }
        };
        try {
            new ClassReader(bytesOf(owner)).accept(collector, ClassReader.SKIP_CODE);
        } catch (ClassNotFoundException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!LOADED_AGAIN.matcher(name).matches()) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            byte[] bytes = name.startsWith(HARNESS) ? bytesOf(name) : withHooks(bytesOf(name));
            return defineClass(name, bytes, 0, bytes.length);
        }
    }

    private byte[] bytesOf(String name) throws ClassNotFoundException {
        try (InputStream in = getParent().getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new ClassNotFoundException(name);
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }

    private byte[] withHooks(byte[] original) {
        ClassWriter writer = new ClassWriter(0);
        ClassVisitor rewriter = new ClassVisitor(Opcodes.ASM9, writer) {
            @Override
            public MethodVisitor visitMethod(int access, String name, String types, String generic, String[] thrown) {
                return new CallRewriter(super.visitMethod(access, name, types, generic, thrown));
            }
        };
        new ClassReader(original).accept(rewriter, 0);
        return writer.toByteArray();
    }

    private final class CallRewriter extends MethodVisitor {
        CallRewriter(MethodVisitor target) {
            super(Opcodes.ASM9, target);
        }

        @Override
        public void visitMethodInsn(int opcode, String owner, String name, String types, boolean onInterface) {
            boolean isStatic = opcode == Opcodes.INVOKESTATIC;
            boolean replaceable = isStatic ? owner.startsWith("java/nio/") : opcode != Opcodes.INVOKESPECIAL;
            String hookTypes = isStatic ? types : "(L" + owner + ";" + types.substring(1);
            String hook = replaceable ? hooks.get(name + hookTypes) : null;
            if (hook != null) {
                super.visitMethodInsn(Opcodes.INVOKESTATIC, hook, name, hookTypes, false);
            } else {
                super.visitMethodInsn(opcode, owner, name, types, onInterface);
            }
        }
    }
}
