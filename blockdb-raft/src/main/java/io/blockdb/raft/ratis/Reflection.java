package io.blockdb.raft.ratis;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.stream.IntStream;

/** Reaches the private methods and fields of Ratis. {@link RatisVersion} makes sure that they exist. */
final class Reflection {

    private Reflection() {}

    /** Calls the method that has this name and takes these arguments. Too slow for the path of a write. */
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

    static Object get(Object target, String name) {
        try {
            Field field = target.getClass().getDeclaredField(name);
            field.setAccessible(true);
            return field.get(target);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis has no field " + name, e);
        }
    }

    static void set(Object target, String name, Object value) {
        try {
            Field field = target.getClass().getDeclaredField(name);
            field.setAccessible(true);
            field.set(target, value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("this version of Ratis has no field " + name, e);
        }
    }
}
