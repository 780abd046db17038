package io.blockdb.client;

import java.lang.reflect.InvocationTargetException;
import java.net.http.HttpClient;
import java.util.Arrays;

/**
 * Closes an {@link HttpClient} with its threads and connections. Since JDK 21 the class has methods for that. Before, a
 * client ends only some time after it was garbage-collected, or at once when its selector thread is interrupted. The
 * name of that thread contains the number at the end of {@link HttpClient#toString}.
 */
final class HttpClientCloser {
    private HttpClientCloser() {}

    /** Closes a client. Requests in progress fail. */
    static void of(HttpClient http) {
        try {
            HttpClient.class.getMethod("shutdownNow").invoke(http);
        } catch (NoSuchMethodException before21) {
            interruptSelector(http.toString());
        } catch (IllegalAccessException | InvocationTargetException e) {
            throw new IllegalStateException("the connections could not be closed", e);
        }
    }

    private static void interruptSelector(String client) {
        String number = client.substring(client.lastIndexOf('(') + 1, client.length() - 1);
        String name = "HttpClient-" + number + "-SelectorManager";
        for (Thread thread : threads()) {
            if (thread.getName().equals(name)) {
                thread.interrupt();
            }
        }
    }

    /** {@link Thread#getAllStackTraces} would stop the whole program while it reads every stack. */
    private static Thread[] threads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        for (int room = 256; ; room *= 2) {
            Thread[] threads = new Thread[room];
            int count = root.enumerate(threads);
            if (count < room) {
                return Arrays.copyOf(threads, count);
            }
        }
    }
}
