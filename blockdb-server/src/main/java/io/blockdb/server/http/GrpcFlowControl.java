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
 * An HTTP/2 flow-control strategy that applies an increase of the client's window only after the server has
 * acknowledged the client's SETTINGS frame. Jetty would use the larger window at once. But the gRPC library for Python
 * and C++ enforces the old window until it receives the acknowledgement, and would fail the call.
 *
 * <p>Threading: thread-safe.
 */
final class GrpcFlowControl extends BufferingFlowControlStrategy implements HTTP2Session.FrameListener {
    /**
     * The fraction of a receive window that the server consumes before it sends a WINDOW_UPDATE. This is Jetty's
     * default.
     */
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

    /**
     * Defers an increase of a stream's window until the SETTINGS frame is acknowledged, and applies a decrease at once.
     * Jetty calls this for each stream when the client's settings change the window size.
     */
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
