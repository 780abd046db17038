package io.blockdb.server.grpc;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;

/**
 * Encodes protobuf messages in gRPC's length-prefixed framing: a one-byte compression flag, a four-byte length, and the
 * message. Responses are never compressed.
 */
final class GrpcFrames {
    static final int HEAD = 5;

    private GrpcFrames() {}

    static byte[] of(Message message) {
        return beginning(message, 0);
    }

    /**
     * Encodes the first part of a frame. The length prefix includes {@code trailingBytes} bytes of further protobuf
     * fields, which the caller sends directly afterwards.
     */
    static byte[] beginning(Message message, int trailingBytes) {
        int length = message.getSerializedSize();
        byte[] frame = new byte[HEAD + length];
        ByteBuffer.wrap(frame).putInt(1, length + trailingBytes);
        try {
            message.writeTo(CodedOutputStream.newInstance(frame, HEAD, length));
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory", e);
        }
        return frame;
    }
}
