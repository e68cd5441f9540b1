// Runs the suite's commands on clients of etcd3. ClientLibrary.java and LibraryProcess.java define the protocol.
const { readFileSync } = require('node:fs');
const { createInterface } = require('node:readline');
const tls = require('node:tls');
const { Etcd3 } = require('etcd3');

// gRPC gives the endpoint's IP address as the server name, which Node rejects. The library's login ignores the option that
// would set another name. Without a name, Node checks the certificate against the address.
const connectTls = tls.connect;
tls.connect = (options, ...rest) => connectTls({ ...options, servername: undefined }, ...rest);

class Client {
  constructor(id) {
    this.id = id;
  }

  say(kind, text = '') {
    console.log([this.id, kind, String(text).replace(/\s+/g, ' ')].join('\t'));
  }

  connect(endpoint, ca, cert, key, username, password, timeoutSeconds) {
    this.etcd = new Etcd3({
      hosts: `https://${endpoint}`,
      credentials: { rootCertificate: readFileSync(ca), certChain: readFileSync(cert), privateKey: readFileSync(key) },
      auth: { username, password },
      defaultCallOptions: (call) => (call.isStream ? {} : { deadline: Date.now() + 1000 * timeoutSeconds }),
    });
  }

  async put(key, value) {
    return (await this.etcd.put(key).value(value)).header.revision;
  }

  async list(prefix) {
    return (await this.etcd.getAll().prefix(prefix).exec()).kvs.length;
  }

  async lock(name, ttlSeconds) {
    this.lease = (await this.etcd.lock(name).ttl(Number(ttlSeconds)).acquire()).lease;
    this.lease.on('lost', (error) => this.say('lost', error));
  }

  // The library renews by itself.
  renew() {}

  watch(key, revision) {
    this.watcher = this.etcd.watch().key(key).startRevision(revision).watcher();
    this.watcher.on('put', (pair) => this.say('event', pair.mod_revision));
    this.watcher.on('error', (error) => this.say('ended', error));
  }

  close() {
    this.lease?.release();
    this.watcher?.cancel().catch(() => {});
    this.etcd.close();
    clients.delete(this.id);
  }
}

const clients = new Map();

// The library throws from its streams' handlers, which must not end the other clients. The watch then misses events.
process.on('uncaughtException', console.error);

createInterface({ input: process.stdin })
  .on('close', () => process.exit())
  .on('line', async (line) => {
    const [id, command, ...words] = line.split('\t');
    const client = clients.get(id) ?? new Client(id);
    clients.set(id, client);
    try {
      client.say('ok', await client[command](...words));
    } catch (error) {
      client.say('error', error);
    }
  });
