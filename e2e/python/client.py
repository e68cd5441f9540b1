"""Runs the suite's commands on clients of the library in the first argument: etcd3 or aetcd.

ClientLibrary.java and LibraryProcess.java define the protocol.
"""

import asyncio
import importlib
import inspect
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import grpc

# Each client has one call at a time.
MAX_BLOCKING_CALLS = 256

# etcd3's generated code is too old for the native implementation.
os.environ["PROTOCOL_BUFFERS_PYTHON_IMPLEMENTATION"] = "python"
# Both libraries register the same messages, so a process can import only one.
library = importlib.import_module(sys.argv[1])


class Client:
    def __init__(self, name):
        self.name = name

    def say(self, kind, text):
        os.write(sys.stdout.fileno(), f"{self.name}\t{kind}\t{' '.join(str(text).split())}\n".encode())

    async def run(self, command, words):
        call = getattr(self, command)
        try:
            self.say("ok", await (call(*words) if inspect.iscoroutinefunction(call) else asyncio.to_thread(call, *words)))
        except Exception as error:
            self.say("error", repr(error))


class Etcd3Client(Client):
    def connect(self, endpoint, ca, cert, key, user, password, timeout):
        host, port = endpoint.rsplit(":", 1)
        self.etcd = library.client(host, port, ca, key, cert, int(timeout), user, password)

    def put(self, key, value):
        return self.etcd.put(key, value).header.revision

    def list(self, prefix):
        return len(self.etcd.get_prefix_response(prefix).kvs)

    def lock(self, name, ttl):
        library.Lock.lock_prefix = ""
        self.held = self.etcd.lock(name, int(ttl))
        self.held.acquire()

    def renew(self):
        self.held.refresh()

    def watch(self, key, revision):
        self.etcd.add_watch_callback(key, self.receive, start_revision=int(revision))

    def receive(self, response):
        if isinstance(response, Exception):
            self.say("ended", repr(response))
        else:
            for event in response.events:
                self.say("event", event.mod_revision)

    def close(self):
        self.etcd.close()


class AetcdClient(Client):
    async def connect(self, endpoint, ca, cert, key, user, password, timeout):
        # aetcd has no setting for TLS. It opens its channel before another task can run.
        tls = grpc.ssl_channel_credentials(*(Path(file).read_bytes() for file in (ca, key, cert)))
        library.rpc.insecure_channel = lambda target, options: grpc.aio.secure_channel(target, tls, options)
        self.etcd = library.Client(*endpoint.rsplit(":", 1), user, password, int(timeout))
        await self.etcd.connect()

    async def put(self, key, value):
        return (await self.etcd.put(key.encode(), value.encode())).header.revision

    async def list(self, prefix):
        return len(await self.etcd.get_prefix(prefix.encode()))

    async def lock(self, name, ttl):
        self.held = self.etcd.lock(name.encode(), int(ttl))
        await self.held.acquire()

    async def renew(self):
        await self.held.refresh()

    async def watch(self, key, revision):
        events = await self.etcd.watch(key.encode(), start_revision=int(revision))
        self.receiving = asyncio.create_task(self.receive(events))

    async def receive(self, events):
        try:
            async for event in events:
                self.say("event", event.kv.mod_revision)
            self.say("ended", "without an error")
        except Exception as error:
            self.say("ended", repr(error))

    async def close(self):
        await self.etcd.close()


async def main():
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(MAX_BLOCKING_CALLS))
    kind = {"etcd3": Etcd3Client, "aetcd": AetcdClient}[library.__name__]
    clients = {}
    async with asyncio.TaskGroup() as calls:
        while line := await asyncio.to_thread(sys.stdin.readline):
            name, command, *words = line.rstrip("\n").split("\t")
            client = clients.pop(name) if command == "close" else clients.setdefault(name, kind(name))
            calls.create_task(client.run(command, words))


asyncio.run(main())
