package io.blockdb.server.net;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Arrays;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.util.BufferUtil;
import org.eclipse.jetty.util.thread.Scheduler;

/**
 * A socket that writes long output in slices. The JDK copies all bytes of a write to direct memory, and each thread
 * keeps that memory for its next write. A few dozen large answers would use it up.
 */
public class SlicingEndPoint extends SocketChannelEndPoint {
    private static final int SLICE = 128 << 10;

    /** Takes the arguments of Jetty's socket. */
    public SlicingEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key, Scheduler scheduler) {
        super(channel, selector, key, scheduler);
    }

    @Override
    public boolean flush(ByteBuffer... buffers) throws IOException {
        if (BufferUtil.remaining(buffers) <= SLICE) {
            return super.flush(buffers);
        }
        for (int first = 0; first < buffers.length; ) {
            int last = first;
            int room = SLICE;
            while (last + 1 < buffers.length && buffers[last].remaining() < room) {
                room -= buffers[last++].remaining();
            }
            ByteBuffer shortened = buffers[last];
            int limit = shortened.limit();
            shortened.limit(shortened.position() + Math.min(room, shortened.remaining()));
            try {
                if (!super.flush(Arrays.copyOfRange(buffers, first, last + 1))) {
                    return false;
                }
            } finally {
                shortened.limit(limit);
            }
            first = shortened.hasRemaining() ? last : last + 1;
        }
        return true;
    }
}
