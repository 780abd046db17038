package io.blockdb.server;

import java.lang.reflect.Method;
import java.lang.reflect.Proxy;

/**
 * Installs handlers for operating system signals. The JDK's only API for this is {@code sun.misc.Signal}. That class is
 * supported, but causes a compiler warning that cannot be suppressed individually, so it is called by reflection.
 */
final class Signals {
    private Signals() {}

    /**
     * Runs an action on a new thread each time a signal arrives.
     *
     * @param name the signal's name without {@code SIG}, such as {@code TERM}
     * @return false if the handler cannot be installed on this system
     */
    @SuppressWarnings("ReferenceEquality") // A proxy equals only itself.
    static boolean on(String name, Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object proxy = Proxy.newProxyInstance(
                    Signals.class.getClassLoader(), new Class<?>[] {handler}, (self, method, arguments) -> {
                        if (method.getName().equals("handle")) {
                            action.run();
                            return null;
                        }
                        return method.getName().equals("equals")
                                ? (Object) (self == arguments[0])
                                : method.getName().equals("hashCode") ? (Object) 0 : "handler of " + name;
                    });
            Method handle = signal.getMethod("handle", signal, handler);
            handle.invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
            return true;
        } catch (ReflectiveOperationException e) {
            return false; // The system lacks this signal, or the JVM reserves it (-Xrs).
        }
    }
}
