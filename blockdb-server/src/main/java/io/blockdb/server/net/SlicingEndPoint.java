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
 * A Jetty socket endpoint that splits long writes into slices of 128 KiB. The JDK copies all bytes of a write to a
 * direct buffer, which each thread caches for its next write. Without slicing, a few dozen large responses would
 * exhaust direct memory.
 */
public class SlicingEndPoint extends SocketChannelEndPoint {
    private static final int SLICE = 128 << 10;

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
            int sliceRemaining = SLICE;
            while (last + 1 < buffers.length && buffers[last].remaining() < sliceRemaining) {
                sliceRemaining -= buffers[last++].remaining();
            }
            ByteBuffer shortened = buffers[last];
            int limit = shortened.limit();
            shortened.limit(shortened.position() + Math.min(sliceRemaining, shortened.remaining()));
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
