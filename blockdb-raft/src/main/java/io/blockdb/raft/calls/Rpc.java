package io.blockdb.raft.calls;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.Drainable;
import org.apache.ratis.thirdparty.io.grpc.KnownLength;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

/**
 * Definitions shared by the gRPC services between members: service names, the marshalling of messages, and the mapping
 * of failures.
 */
public final class Rpc {
    /** The name of the service that has a method for each kind of request between replicas. */
    public static final String MEMBER = "blockdb.Member";

    /** The name of the service through which a member locks keys on the others. */
    public static final String LOCKS = "blockdb.Locks";

    /** The name of the {@link #MEMBER} method that asks a server to identify itself. */
    public static final String INFO = "Info";

    private Rpc() {}

    /** Creates the descriptor of a method whose requests and responses are byte arrays. */
    public static MethodDescriptor<byte[], byte[]> method(String service, String name, MethodType type) {
        BytesMarshaller bytes = new BytesMarshaller();
        return MethodDescriptor.newBuilder(bytes, bytes)
                .setType(type)
                .setFullMethodName(service + "/" + name)
                .build();
    }

    /**
     * Returns whether a method skips the check of the recipient. Only {@link #INFO} does, because its caller checks the
     * identity in the response.
     */
    static boolean isForAnybody(MethodDescriptor<?, ?> method) {
        return method.getFullMethodName().equals(MEMBER + "/" + INFO);
    }

    /** Converts an exception into the gRPC status that is sent to the caller, where {@link #answered} decodes it. */
    public static StatusRuntimeException failure(Exception e) {
        return (e instanceof MemberRefusedException ? Status.FAILED_PRECONDITION : Status.ABORTED)
                .withDescription(String.valueOf(e.getMessage()))
                .asRuntimeException();
    }

    /**
     * Converts the failure of a gRPC call into an exception: the error that the server reported, or the reason why it
     * did not respond.
     */
    public static IOException answered(Channel server, Throwable failure) {
        Status status = Status.fromThrowable(failure);
        String description = status.getDescription();
        if (description != null && status.getCode() == Status.Code.FAILED_PRECONDITION) {
            return new MemberRefusedException(description);
        }
        if (description != null && status.getCode() == Status.Code.ABORTED) {
            return new IOException(description, failure);
        }
        return new IOException(
                status.getCode() == RaftPort.STRANGER.getCode()
                        ? "another server has the address " + server.authority() + ": " + description
                        : server.authority() + " does not answer: " + status.getCode(),
                failure);
    }

    /** Marshals messages as byte arrays. Their length is known, so gRPC copies them only once. */
    private static final class BytesMarshaller implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] value) {
            return new KnownLengthStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                if (!(stream instanceof KnownLength)) {
                    return stream.readAllBytes();
                }
                byte[] bytes = new byte[stream.available()];
                new DataInputStream(stream).readFully(bytes);
                return bytes;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static final class KnownLengthStream extends ByteArrayInputStream implements KnownLength, Drainable {
        KnownLengthStream(byte[] bytes) {
            super(bytes);
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int length = count - pos;
            target.write(buf, pos, length);
            pos = count;
            return length;
        }
    }
}
