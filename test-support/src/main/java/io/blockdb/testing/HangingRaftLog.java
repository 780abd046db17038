package io.blockdb.testing;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;

/**
 * Lets the syncs of a Raft log hang. Ratis opens its files itself, so no file system of a test reaches them. But the thread
 * that writes the log asks the state machine for its {@code data()} before each sync, and waits there.
 */
public final class HangingRaftLog {
    private HangingRaftLog() {}

    /**
     * Holds up each sync until the future completes. Does nothing if the member has no log now.
     *
     * @param member a {@code RaftMember}, which this module cannot name
     */
    public static void until(CompletableFuture<?> released, Object member) {
        try {
            Object division = call(call(member, "group"), "division");
            if (division == null) {
                return;
            }
            Object log = call(division, "getRaftLog");
            Object writer = field(log, "fileLogWorker").get(log);
            Field machine = field(writer, "stateMachine");
            Object real = machine.get(writer);
            Class<?> type = machine.getType();
            machine.set(
                    writer,
                    Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
                        if (Thread.currentThread()
                                .getName()
                                .contains(writer.getClass().getSimpleName())) {
                            released.join();
                        }
                        return method.invoke(real, arguments);
                    }));
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("this version of Ratis writes its log in another way", e);
        }
    }

    private static Object call(Object target, String name) throws ReflectiveOperationException {
        Method method = target.getClass().getDeclaredMethod(name);
        method.setAccessible(true);
        return method.invoke(target);
    }

    private static Field field(Object target, String name) throws NoSuchFieldException {
        Field field = target.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }
}
