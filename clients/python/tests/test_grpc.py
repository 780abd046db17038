"""grpcio begins a queued call as soon as another one has its status, which is sooner than Java's client does."""

import grpc  # type: ignore[import-untyped]

from blockdb import Client
from support import Server


def test_a_channel_may_queue_more_calls_than_the_server_takes_at_once(server: Server, db: Client, table: str) -> None:
    db.put("k", "the value", table=table)
    request = b"".join(bytes([number << 3 | 2, len(text)]) + text.encode() for number, text in ((1, table), (2, "k")))
    with grpc.insecure_channel(f"127.0.0.1:{server.port}", [("grpc.enable_http_proxy", 0)]) as channel:
        get = channel.unary_unary("/blockdb.v1.BlockDbService/Get")
        calls = [get.future(request) for _ in range(3000)]
        assert all(b"the value" in call.result() for call in calls)
