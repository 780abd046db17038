package io.blockdb.client;

import java.lang.reflect.InvocationTargetException;
import java.net.http.HttpClient;
import java.util.Arrays;

/**
 * Closes an {@link HttpClient} with its threads and connections, on any supported JDK. JDK 21 added a method for that.
 * An older client stops only some time after it is garbage-collected, or immediately if its selector thread is
 * interrupted. That thread is found by its name, which contains the number at the end of {@link HttpClient#toString}.
 */
final class HttpClientCloser {
    private HttpClientCloser() {}

    /** Closes an HTTP client, which fails its requests in progress. */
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

    /**
     * Returns all live threads. Avoids {@link Thread#getAllStackTraces}, which pauses the whole JVM while it reads
     * every stack.
     */
    private static Thread[] threads() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        for (int capacity = 256; ; capacity *= 2) {
            Thread[] threads = new Thread[capacity];
            int count = root.enumerate(threads);
            if (count < capacity) {
                return Arrays.copyOf(threads, count);
            }
        }
    }
}
