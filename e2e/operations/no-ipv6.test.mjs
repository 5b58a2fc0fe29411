/** `[::]`, which the chart and the operator configure, on a machine that was booted with `ipv6.disable=1`. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { after, before, it } from 'node:test';
import { Agents } from '../harness/agents.mjs';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { coffer, freePort } from '../harness/program.mjs';

/** Runs a command under a seccomp filter by which `socket(AF_INET6, …)` fails with `EAFNOSUPPORT`, as on such a machine. */
const WITHOUT_IPV6 = [
  'python3',
  '-c',
  `import ctypes, errno, os, platform, socket, struct, sys
LOAD, JUMP_IF, RETURN, FAIL, ALLOW = 0x20, 0x15, 0x06, 0x50000, 0x7fff0000
call = {'x86_64': 41, 'aarch64': 198}[platform.machine()]
steps = [(LOAD, 0, 0, 0), (JUMP_IF, 0, 3, call), (LOAD, 0, 0, 16), (JUMP_IF, 0, 1, socket.AF_INET6),
         (RETURN, 0, 0, FAIL | errno.EAFNOSUPPORT), (RETURN, 0, 0, ALLOW)]
code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *step) for step in steps))
prctl = ctypes.CDLL(None).prctl
NO_NEW_PRIVS, SET_SECCOMP, FILTER = 38, 22, 2
assert prctl(NO_NEW_PRIVS, 1, 0, 0, 0) == 0
assert prctl(SET_SECCOMP, FILTER, struct.pack('HP', len(steps), ctypes.addressof(code)), 0, 0) == 0
os.execv(sys.argv[1], sys.argv[1:])`,
  coffer,
];

let cluster, agents;
before(async () => {
  cluster = await Cluster.start({ nodes: 2, command: [...WITHOUT_IPV6, 'server'], initialise: false });
  for (const node of cluster.nodes) {
    await node.process.end();
    const config = readFileSync(node.configFile, 'utf8');
    writeFileSync(node.configFile, config.replaceAll(/(address\s+= ")127.0.0.1/g, '$1[::]'));
  }
});
after(async () => {
  await agents?.stop();
  await cluster?.stop();
});

it('operator diagnose accepts the addresses', () => {
  const [program, ...args] = [...WITHOUT_IPV6, 'operator', 'diagnose', `-config=${cluster.nodes[0].configFile}`];
  assert.match(spawnSync(program, args, { encoding: 'utf8' }).stdout, /\[::\]:\d+ is available/);
});

it('the API and cluster ports listen on IPv4', async () => {
  for (const node of cluster.nodes) await cluster.launch(node);
  await cluster.initialise();
  const standby = { url: cluster.nodes[1].url, token: cluster.token };
  assert.equal((await must(standby, 'GET', 'sys/storage/raft/configuration')).data.config.servers.length, 2);
});

it('the agent listens on IPv4', async () => {
  agents = await Agents.beside({ url: cluster.nodes[0].url, token: cluster.token });
  const port = await freePort();
  const config = `api_proxy {}\nlistener "tcp" { address = "[::]:${port}" tls_disable = true }`;
  await agents.listening([...WITHOUT_IPV6, 'agent'], 'agent', config);
  assert.equal((await call(`http://127.0.0.1:${port}`, 'GET', 'sys/seal-status')).status, 200);
});
