"""Copies a key ten times a second with gRPC's C core, which spreads its calls over all members.

usage: poller.py HOST:PORT,... INPUT OUTPUT

Prints a line for each failed call. The copy is the whole response, so no message has to be decoded.
"""

import sys
import time

import grpc

TIMEOUT: float = 3


def field(number: int, data: bytes) -> bytes:
    """Encodes a protobuf field of less than 16 KiB."""
    return bytes([number << 3 | 2, len(data) & 0x7F | 0x80, len(data) >> 7]) + data


def main(addresses: str, source: str, target: str) -> None:
    channel = grpc.insecure_channel(f"ipv4:{addresses}", options=[("grpc.lb_policy_name", "round_robin")])

    def call(method: str, request: bytes) -> bytes:
        # The library reconnects while a call waits. If all calls fail at once, it may never get through.
        return channel.unary_unary(f"/etcdserverpb.KV/{method}")(request, timeout=TIMEOUT, wait_for_ready=True)

    while True:
        try:
            response = call("Range", field(1, source.encode()))
            call("Put", field(1, target.encode()) + field(2, response))
        except grpc.RpcError as error:
            print(f"failed: {error.code().name}: {error.details()}", flush=True)
        time.sleep(0.1)


if __name__ == "__main__":
    main(*sys.argv[1:])
