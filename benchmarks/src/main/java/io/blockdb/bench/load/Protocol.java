package io.blockdb.bench.load;

/** How the load speaks to a server. */
public enum Protocol {
    /** gRPC to etcd. */
    ETCD,
    /** JSON over HTTP/1.1 to BlockDB. */
    HTTP,
    /** gRPC to BlockDB. */
    GRPC,
    /** The Redis protocol, to Redis or BlockDB. */
    RESP;

    Exchange exchange(Work work) {
        return switch (this) {
            case ETCD -> GrpcExchange.etcd(work);
            case HTTP -> new HttpExchange(work);
            case RESP -> new RespExchange(work);
            case GRPC -> GrpcExchange.blockdb(work);
        };
    }
}
