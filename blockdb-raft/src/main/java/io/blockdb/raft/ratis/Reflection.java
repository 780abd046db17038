package io.blockdb.raft.ratis;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * Accesses private methods and fields of Ratis by reflection. {@link RatisVersion} pins the version, which ensures that
 * they exist.
 */
final class Reflection {

    private Reflection() {}

    /**
     * Looks up a method by its name and argument types, and invokes it on {@code target}. The lookup is too slow for
     * the write path.
     */
    static Object call(Object target, String name, Object... arguments) throws IOException {
        for (Method method : target.getClass().getDeclaredMethods()) {
            if (method.getName().equals(name) && takes(method, arguments)) {
                try {
                    method.setAccessible(true);
                    return method.invoke(target, arguments);
                } catch (ReflectiveOperationException e) {
                    throw new IOException(
                            "Ratis has failed in " + name + ": " + Objects.requireNonNullElse(e.getCause(), e), e);
                }
            }
        }
        throw new IllegalStateException("this version of Ratis has no method " + name);
    }

    private static boolean takes(Method method, Object[] arguments) {
        MethodType boxed =
                MethodType.methodType(void.class, method.getParameterTypes()).wrap();
        return boxed.parameterCount() == arguments.length
                && IntStream.range(0, arguments.length)
                        .allMatch(i -> boxed.parameterType(i).isInstance(arguments[i]));
    }

    /** Returns the accessible method that {@code type} declares with this name and these parameter types. */
    static Method method(Class<?> type, String name, Class<?>... parameters) {
        try {
            Method method = type.getDeclaredMethod(name, parameters);
            method.setAccessible(true);
            return method;
        } catch (NoSuchMethodException e) {
            throw new IllegalStateException("this version of Ratis has no method " + name, e);
        }
    }

    /** Invokes a method that has no parameters and is not expected to throw. */
    static Object invoke(Method method, Object target) {
        try {
            return method.invoke(target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Ratis has failed in " + method.getName(), e);
        }
    }

    static Object get(Object target, String name) {
        try {
            return field(target.getClass(), name).get(target);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field " + name + " of Ratis cannot be read", e);
        }
    }

    static void set(Object target, String name, Object value) {
        try {
            field(target.getClass(), name).set(target, value);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("the field " + name + " of Ratis cannot be set", e);
        }
    }

    /** Returns the accessible field with this name, from {@code type} or its nearest superclass that declares one. */
    static Field field(Class<?> type, String name) {
        for (Class<?> owner = type; owner != null; owner = owner.getSuperclass()) {
            for (Field field : owner.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    field.setAccessible(true);
                    return field;
                }
            }
        }
        throw new IllegalStateException("this version of Ratis has no field " + name);
    }
}
