package io.blockdb.server.grpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/** Puts messages into gRPC's frames: one byte that says whether the message is compressed, and four with its length. */
final class GrpcFrames {
    static final int HEAD = 5;

    private GrpcFrames() {}

    static byte[] of(Message message) {
        return beginning(message, 0);
    }

    /** The beginning of a frame whose message goes on with further fields of a known length. */
    static byte[] beginning(Message message, int rest) {
        int length = message.getSerializedSize();
        byte[] frame = new byte[HEAD + length];
        ByteBuffer.wrap(frame).putInt(1, length + rest);
        try {
            message.writeTo(CodedOutputStream.newInstance(frame, HEAD, length));
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return frame;
    }
}
