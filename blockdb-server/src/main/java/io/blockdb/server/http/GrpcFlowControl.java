package io.blockdb.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import org.eclipse.jetty.http2.BufferingFlowControlStrategy;
import org.eclipse.jetty.http2.HTTP2Session;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.Frame;
import org.eclipse.jetty.http2.frames.SettingsFrame;
import org.eclipse.jetty.http2.frames.WindowUpdateFrame;

/**
 * Uses a larger window of the client only after its settings are acknowledged. Jetty would send waiting data first.
 * gRPC's library for Python and C++ enforces the old window until the acknowledgement, and fails the call.
 *
 * <p>Threading: any thread.
 */
final class GrpcFlowControl extends BufferingFlowControlStrategy implements HTTP2Session.FrameListener {
    /** Jetty's default: the part of a window that the server consumes before it tells the client. */
    private static final float BUFFER_RATIO = 0.5f;

    @GuardedBy("this")
    private final Map<Stream, Integer> increases = new HashMap<>();

    @GuardedBy("this")
    private int unacknowledged;

    GrpcFlowControl() {
        super(BUFFER_RATIO);
    }

    @Override
    public void onIncomingFrame(Session session, Frame frame) {
        if (frame instanceof SettingsFrame settings && !settings.isReply()) {
            synchronized (this) {
                unacknowledged++;
            }
        }
    }

    /** Jetty calls this for each stream when the client's settings change the window. A decrease applies at once. */
    @Override
    protected void updateWindow(Session session, Stream stream, WindowUpdateFrame frame) {
        int change;
        synchronized (this) {
            change = increases.merge(stream, frame.getWindowDelta(), Integer::sum);
            if (change > 0) {
                return;
            }
            increases.remove(stream);
        }
        apply(session, stream, change);
    }

    @Override
    public void onOutgoingFrame(Session session, Frame frame) {
        if (frame instanceof SettingsFrame settings && settings.isReply()) {
            acknowledge().forEach((stream, increase) -> apply(session, stream, increase));
        }
    }

    private synchronized Map<Stream, Integer> acknowledge() {
        if (--unacknowledged > 0) {
            return Map.of();
        }
        Map<Stream, Integer> due = Map.copyOf(increases);
        increases.clear();
        return due;
    }

    private void apply(Session session, Stream stream, int change) {
        super.updateWindow(session, stream, new WindowUpdateFrame(stream.getId(), change));
    }

    @Override
    public void onStreamDestroyed(Stream stream) {
        super.onStreamDestroyed(stream);
        synchronized (this) {
            increases.remove(stream);
        }
    }
}
