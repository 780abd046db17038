package io.blockdb.raft.calls;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Type;

/** Makes a call in this process, but encodes and decodes its arguments, result and failure as between members. */
public final class OverTheWire {
    private OverTheWire() {}

    public static Object call(Object target, Method method, Object[] arguments) throws Exception {
        Object[] received = new Object[method.getParameterCount()];
        for (int i = 0; i < received.length; i++) {
            received[i] = sent(method.getGenericParameterTypes()[i], arguments[i]);
        }
        try {
            method.setAccessible(true);
            return sent(method.getGenericReturnType(), method.invoke(target, received));
        } catch (InvocationTargetException e) {
            Exception failure = ((CallFailure) sent(CallFailure.class, CallFailure.of(e.getCause()))).exception();
            failure.addSuppressed(e.getCause());
            throw failure;
        }
    }

    private static Object sent(Type type, Object value) throws IOException {
        ByteWriter out = new ByteWriter(0);
        WireCodec.write(out, type, value);
        ByteReader in = new ByteReader("test", 0, out.array(), 0, out.size());
        Object received = WireCodec.read(in, type);
        in.expectEnd(type.toString());
        return received;
    }
}
